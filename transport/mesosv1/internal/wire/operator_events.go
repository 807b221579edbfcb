package wire

import (
	"cmp"
	"reflect"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// FirstEvent lists the fields of SUBSCRIBED.
func FirstEvent(o *Object, state *master.StateResult, heartbeat *time.Duration) {
	Message(o, "get_state", May, func(o *Object) { stateResult(o, state) })
	Seconds(o, "heartbeat_interval_seconds", heartbeat, May)
}

// ReadOperatorEvent reads an event. Both results are nil for a heartbeat and for unknown events.
func ReadOperatorEvent(o *Object, heartbeat *time.Duration) (first *master.StateResult, e master.Event) {
	kind := ""
	Text(o, "type", &kind, Must)
	if kind == "SUBSCRIBED" {
		first = new(master.StateResult)
		Message(o, "subscribed", Must, func(o *Object) { FirstEvent(o, first, heartbeat) })
	}
	for _, k := range OperatorEvents {
		if k.Kind == kind {
			Message(o, strings.ToLower(kind), Must, func(o *Object) { e = k.Fields(o, nil) })
		}
	}
	return first, e
}

// operatorEventKind is one type of events for operators.
type operatorEventKind struct {
	Kind   string
	Of     reflect.Type
	Fields func(*Object, master.Event) master.Event // reads an event, or writes the one given
}

func tells[E master.Event](kind string, f func(*Object, *E)) operatorEventKind {
	return operatorEventKind{kind, reflect.TypeFor[E](), func(o *Object, e master.Event) master.Event {
		x, _ := e.(E)
		f(o, &x)
		return x
	}}
}

var OperatorEvents = []operatorEventKind{
	tells("TASK_ADDED", func(o *Object, e *master.TaskAdded) {
		t := *cmp.Or(e.Task, &master.TaskReport{})
		Message(o, "task", Must, func(o *Object) { TaskRow(o, &t) })
		e.Task = &t
	}),
	tells("TASK_UPDATED", func(o *Object, e *master.TaskUpdated) {
		t := *cmp.Or(e.Task, &master.TaskReport{})
		ID(o, "framework_id", &t.Framework, Must)
		Message(o, "status", Must, func(o *Object) { taskStatus(o, &t.Forwarded) })
		State(o, "state", &t.State, TaskStates, Must)
		t.ID, t.Agent, t.Executor = t.Forwarded.Task, t.Forwarded.Agent, t.Forwarded.Executor
		e.Task, e.NewStatus = &t, true
	}),
	tells("AGENT_ADDED", func(o *Object, e *master.AgentAdded) {
		row := master.AgentRow{AgentReport: e.Agent}
		Message(o, "agent", Must, func(o *Object) { agentRow(o, &row) })
		e.Agent = row.AgentReport
	}),
	tells("AGENT_REMOVED", func(o *Object, e *master.AgentRemoved) { ID(o, "agent_id", &e.Agent, Must) }),
	tells("FRAMEWORK_ADDED", func(o *Object, e *master.FrameworkAdded) { frameworkEvent(o, &e.Framework) }),
	tells("FRAMEWORK_UPDATED", func(o *Object, e *master.FrameworkUpdated) { frameworkEvent(o, &e.Framework) }),
	tells("FRAMEWORK_REMOVED", func(o *Object, e *master.FrameworkRemoved) {
		info := *cmp.Or(e.Info, &msg.FrameworkInfo{})
		Message(o, "framework_info", Must, func(o *Object) { FrameworkView(o, &info) })
		e.Framework, e.Info = info.ID, &info
	}),
}

func frameworkEvent(o *Object, f *master.FrameworkReport) {
	row := master.FrameworkRow{FrameworkReport: *f}
	Message(o, "framework", Must, func(o *Object) { frameworkRow(o, &row) })
	*f = row.FrameworkReport
}
