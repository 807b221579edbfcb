package wire

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// The functions of this file list the fields of executor.proto.

// executorCalls are the calls of executors.
var executorCalls = map[string]kind{
	"SUBSCRIBE": of("subscribe", Must, func(o *Object, m *msg.SubscribeExecutor) {
		List(o, "unacknowledged_tasks", &m.Tasks, taskInfo)
		List(o, "unacknowledged_updates", &m.Updates, func(o *Object, s *msg.TaskStatus) {
			Message(o, "status", Must, func(o *Object) { taskStatus(o, s) })
		})
	}),
	"UPDATE": of("update", Must, func(o *Object, m *msg.ExecutorUpdate) {
		Message(o, "status", Must, func(o *Object) { taskStatus(o, &m.Status) })
	}),
	"MESSAGE":   of("message", Must, messageData),
	"HEARTBEAT": {},
}

// executorEvents are the events for executors.
var executorEvents = map[string]kind{
	"SUBSCRIBED": of("subscribed", Must, executorSubscribed),
	"LAUNCH": of("launch", Must, func(o *Object, m *msg.LaunchOnExecutor) {
		if o.reading {
			m.Tasks = make([]msg.TaskInfo, 1)
		}
		Message(o, "task", Must, func(o *Object) { taskInfo(o, &m.Tasks[0]) })
	}),
	"LAUNCH_GROUP": of("launch_group", Must, func(o *Object, m *groupLaunch) {
		Message(o, "task_group", Must, func(o *Object) { List(o, "tasks", &m.Tasks, taskInfo) })
	}),
	"KILL": of("kill", Must, func(o *Object, m *msg.KillOnExecutor) {
		ID(o, "task_id", &m.Task, Must)
		killPolicy(o, &m.Policy)
	}),
	"ACKNOWLEDGED": of("acknowledged", Must, func(o *Object, m *msg.UpdateAcked) {
		ID(o, "task_id", &m.Task, Must)
		uuid(o, "uuid", &m.UUID, Must)
	}),
	"MESSAGE":   of("message", Must, messageData),
	"ERROR":     of("error", Must, func(o *Object, m *msg.Error) { Text(o, "message", &m.Message, Must) }),
	"SHUTDOWN":  of[msg.ExecutorShutdown]("", May, nil),
	"HEARTBEAT": of[msg.Heartbeat]("", May, nil),
}

// groupLaunch is a LaunchOnExecutor that launches a group. The API has a separate event for it.
type groupLaunch struct{ msg.LaunchOnExecutor }

func messageData(o *Object, m *msg.ExecutorMessage) { Blob(o, "data", &m.Data, Must) }

func executorSubscribed(o *Object, m *msg.ExecutorSubscribed) {
	Message(o, "executor_info", Must, func(o *Object) { ExecutorInfo(o, &m.Executor) })
	Message(o, "framework_info", Must, func(o *Object) { frameworkInfo(o, &m.Framework) })
	Message(o, "agent_info", Must, func(o *Object) { executorAgent(o, &m.Agent) })
	ID(o, "container_id", &m.Container, May)
}

// executorAgent lists the fields of the AgentInfo for an executor. Its resources have the framework's format.
func executorAgent(o *Object, a *msg.AgentInfo) {
	Text(o, "hostname", &a.Hostname, Must)
	Resources(o, "resources", &a.Resources)
	attributes(o, "attributes", &a.Attributes)
	ID(o, "id", &a.ID, May)
	Number(o, "port", &a.Port, May)
	Domain(o, &a.Domain)
}

// ExecutorCall is an executor's request.
type ExecutorCall struct {
	Framework offer.FrameworkID
	Executor  msg.ExecutorID
	Kind      string
	Body      msg.Message // nil: nothing is asked for
}

func (c *ExecutorCall) fields(o *Object) {
	ID(o, "executor_id", &c.Executor, Must)
	ID(o, "framework_id", &c.Framework, Must)
	c.Kind, c.Body = o.tagged(executorCalls, c.Body)
}

// Encode writes the call. It replaces invalid UTF-8, because executors pass on texts of tasks.
func (c *ExecutorCall) Encode(content string) ([]byte, error) {
	return EncodeAs("executor.Call", nil, Form{Content: content, Master: &Address{}, Refinement: true}, c.fields)
}

func DecodeExecutorCall(content string, b []byte) (c ExecutorCall, err error) {
	if err = DecodeRequest(content, "executor.Call", b, c.fields); err != nil {
		return c, err
	}
	switch m := c.Body.(type) {
	case msg.SubscribeExecutor:
		m.Framework, m.Executor = c.Framework, c.Executor
		c.Body = m
	case msg.ExecutorUpdate:
		err = c.checkUpdate(m.Status)
	case msg.ExecutorMessage:
		if bound := msg.DefaultStatusBounds().Data; len(m.Data) > bound {
			err = fmt.Errorf("%w: message.data has %d bytes; %d are allowed", ErrMalformed, len(m.Data), bound)
		}
	}
	return c, err
}

// checkUpdate returns an error for an update that the agent would drop. Without an answer the executor would repeat it for ever.
func (c *ExecutorCall) checkUpdate(s msg.TaskStatus) error {
	why := ""
	switch {
	case s.UUID.IsZero():
		why = "uuid is missing: draw 16 random bytes for each update"
	case s.Source != msg.SourceExecutor:
		why = fmt.Sprintf("source is %v: say %v", s.Source, msg.SourceExecutor)
	case !s.State.FromExecutor():
		why = fmt.Sprintf("state is %v, which executors do not report", s.State)
	case s.Executor != "" && s.Executor != c.Executor:
		why = fmt.Sprintf("executor_id is %.80q, and that of the call %.80q: leave it out", s.Executor, c.Executor)
	}
	if why != "" {
		return fmt.Errorf("%w: update.status: %s", ErrMalformed, why)
	}
	if err := s.Check.Validate(); err != nil {
		return fmt.Errorf("%w: update.status: %w", ErrMalformed, err)
	}
	return msg.DefaultStatusBounds().Check(s)
}

func DecodeExecutorEvent(content string, b []byte) (m msg.Message, err error) {
	err = DecodeAs(content, "executor.Event", b, func(o *Object) { _, m = o.tagged(executorEvents, nil) })
	if g, ok := m.(groupLaunch); ok {
		g.Group = true
		m = g.LaunchOnExecutor
	}
	return m, err
}

func EncodeExecutorEvent(how Form, m msg.Message) ([]byte, error) {
	switch x := m.(type) {
	case msg.LaunchOnExecutor:
		if x.Group {
			m = groupLaunch{x}
		}
	case msg.ExecutorSubscribed: // a scheduler inside the master's program may have several roles without the capability
		x.Framework.Capabilities.MultiRole = x.Framework.Capabilities.MultiRole || len(x.Framework.Roles) != 1
		m = x
	}
	return EncodeAs("executor.Event", nil, how, func(o *Object) { o.tagged(executorEvents, m) })
}
