package mesosv1

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// kind is one type of calls or events, with the name of its field, or "" if it has no field.
type kind struct {
	message reflect.Type
	carry   func(o *object, m msg.Message) msg.Message // reads a message and returns it, or writes m
}

// of returns a kind. f lists the fields of its message.
func of[M msg.Message](field string, n need, f func(*object, *M)) kind {
	return kind{reflect.TypeFor[M](), func(o *object, m msg.Message) msg.Message {
		x, _ := m.(M)
		if field != "" {
			message(o, field, n, func(o *object) { f(o, &x) })
		}
		return x
	}}
}

// calls are the calls of schedulers (docs/http.md §1). REQUEST is accepted and ignored, as in Mesos.
var calls = map[string]kind{
	"SUBSCRIBE":                    of("subscribe", must, subscribe),
	"TEARDOWN":                     of[msg.Teardown]("", may, nil),
	"ACCEPT":                       of("accept", must, accept),
	"DECLINE":                      of("decline", must, func(o *object, m *msg.Decline) { answer(o, "offer_ids", &m.Offers, &m.Filters) }),
	"REVIVE":                       of("revive", may, func(o *object, m *msg.Revive) { texts(o, "roles", &m.Roles) }),
	"SUPPRESS":                     of("suppress", may, func(o *object, m *msg.Suppress) { texts(o, "roles", &m.Roles) }),
	"KILL":                         of("kill", must, kill),
	"SHUTDOWN":                     of("shutdown", must, func(o *object, m *msg.ShutdownExecutor) { executorRef(o, &m.Executor) }),
	"ACKNOWLEDGE":                  of("acknowledge", must, acknowledge),
	"RECONCILE":                    of("reconcile", must, func(o *object, m *msg.Reconcile) { list(o, "tasks", &m.Tasks, taskRef) }),
	"MESSAGE":                      of("message", must, func(o *object, m *msg.ToExecutor) { executorMessage(o, &m.Executor, &m.Data) }),
	"REQUEST":                      {},
	"ACCEPT_INVERSE_OFFERS":        of("accept_inverse_offers", must, func(o *object, m *msg.AcceptInverse) { answer(o, "inverse_offer_ids", &m.Offers, &m.Filters) }),
	"DECLINE_INVERSE_OFFERS":       of("decline_inverse_offers", must, func(o *object, m *msg.DeclineInverse) { answer(o, "inverse_offer_ids", &m.Offers, &m.Filters) }),
	"ACKNOWLEDGE_OPERATION_STATUS": of("acknowledge_operation_status", must, acknowledgeOperation),
	"RECONCILE_OPERATIONS":         of("reconcile_operations", must, func(o *object, m *msg.ReconcileOperations) { list(o, "operations", &m.Operations, operationRef) }),
	"UPDATE_FRAMEWORK":             of("update_framework", must, func(o *object, m *msg.UpdateFramework) { framework(o, &m.Framework, &m.Suppressed) }),
}

// events are the events for schedulers.
var events = map[string]kind{
	"SUBSCRIBED": of("subscribed", must, subscribed),
	"OFFERS":     of("offers", must, func(o *object, m *msg.Offers) { list(o, "offers", &m.Offers, offerFields) }),
	"RESCIND":    of("rescind", must, func(o *object, m *msg.Rescind) { id(o, "offer_id", &m.Offer, must) }),
	"UPDATE": of("update", must, func(o *object, m *msg.Update) {
		message(o, "status", must, func(o *object) { taskStatus(o, &m.Status) })
	}),
	"MESSAGE":               of("message", must, func(o *object, m *msg.FromExecutor) { executorMessage(o, &m.Executor, &m.Data) }),
	"FAILURE":               of("failure", must, failure),
	"ERROR":                 of("error", must, func(o *object, m *msg.Error) { text(o, "message", &m.Message, must) }),
	"HEARTBEAT":             of[msg.Heartbeat]("", may, nil),
	"INVERSE_OFFERS":        of("inverse_offers", must, func(o *object, m *msg.InverseOffers) { list(o, "inverse_offers", &m.Offers, inverseOffer) }),
	"RESCIND_INVERSE_OFFER": of("rescind_inverse_offer", must, func(o *object, m *msg.RescindInverse) { id(o, "inverse_offer_id", &m.Offer, must) }),
	"UPDATE_OPERATION_STATUS": of("update_operation_status", must, func(o *object, m *msg.UpdateOperation) {
		message(o, "status", must, func(o *object) { operationStatus(o, &m.Status) })
	}),
}

// kindOf returns the name of a message's kind, or "" if it has none.
func kindOf(kinds map[string]kind, m msg.Message) string {
	if m == nil {
		return ""
	}
	for name, k := range kinds {
		if k.message == reflect.TypeOf(m) {
			return name
		}
	}
	return ""
}

// schedulerCall is a scheduler's request.
type schedulerCall struct {
	framework offer.FrameworkID // "" none
	kind      string
	body      msg.Message   // nil: nothing is asked for
	refusal   error         // an error that Mesos reports on the stream
	refused   []msg.Message // events about the parts that are left out of body
}

func decodeCall(content string, b []byte) (c schedulerCall, err error) {
	err = decodeAs(content, "scheduler.Call", b, func(o *object) {
		frameworkID(o, "framework_id", &c.framework)
		c.kind, c.body = o.tagged(calls, nil)
		c.refusal, c.refused = o.refusal, o.refused
	})
	return c, err
}

func encodeCall(content string, framework offer.FrameworkID, body msg.Message) ([]byte, error) {
	return encodeAs("scheduler.Call", nil, form{content: content}, func(o *object) {
		frameworkID(o, "framework_id", &framework)
		o.tagged(calls, body)
	})
}

func decodeEvent(content string, b []byte) (m msg.Message, err error) {
	err = decodeAs(content, "scheduler.Event", b, func(o *object) { _, m = o.tagged(events, nil) })
	return m, err
}

func encodeEvent(how form, m msg.Message) ([]byte, error) {
	return encodeAs("scheduler.Event", nil, how, func(o *object) { o.tagged(events, m) })
}

// tagged is a message with its type, and the field that belongs to it.
func (o *object) tagged(kinds map[string]kind, m msg.Message) (string, msg.Message) {
	name := kindOf(kinds, m)
	if !o.reading && name == "" {
		o.fail("a %T cannot be encoded in this API", m)
		return "", nil
	}
	text(o, "type", &name, must)
	k, known := kinds[name]
	switch {
	case o.err != nil:
		return name, nil
	case !known && name != "UNKNOWN":
		o.fail("the type %.40q is not one of %s", name, strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
		return name, nil
	case k.carry == nil:
		return name, nil
	}
	return name, k.carry(o, m)
}

func subscribe(o *object, m *msg.Subscribe) { framework(o, &m.Framework, &m.Suppressed) }

func framework(o *object, f *msg.FrameworkInfo, suppressed *[]role.Name) {
	message(o, "framework_info", must, func(o *object) { frameworkInfo(o, f) })
	texts(o, "suppressed_roles", suppressed)
	own(o, "offer_constraints", may, len(f.Constraints) > 0, f.Constraints.UnmarshalJSON, f.Constraints.MarshalJSON)
}

func subscribed(o *object, m *msg.Subscribed) {
	id(o, "framework_id", &m.Framework, must)
	seconds(o, "heartbeat_interval_seconds", &m.HeartbeatInterval, may)
	message(o, "master_info", may, func(o *object) { masterInfo(o, &m.Master) })
}

func accept(o *object, m *msg.Accept) {
	answer(o, "offer_ids", &m.Offers, &m.Filters)
	list(o, "operations", &m.Operations, operation)
}

func answer(o *object, name string, offers *[]msg.OfferID, f *msg.Filters) {
	ids(o, name, offers)
	if !o.reading && *f == (msg.Filters{}) {
		return
	}
	message(o, "filters", may, func(o *object) {
		if o.reading {
			seconds(o, "refuse_seconds", &f.Refuse, may)
			f.None = f.Refuse == 0 && o.get("refuse_seconds", may) != nil
			f.Refuse = max(f.Refuse, 0) // negative means the default
			return
		}
		refuse := f.Refuse
		if f.None {
			refuse = 0
		} else if refuse <= 0 {
			return
		}
		o.put("refuse_seconds", func() { o.out = appendSeconds(o.out, int64(refuse)) })
	})
}

func kill(o *object, m *msg.Kill) {
	id(o, "task_id", &m.Task, must)
	id(o, "agent_id", &m.Agent, may)
	killPolicy(o, &m.Policy)
}

func executorRef(o *object, r *msg.ExecutorRef) {
	id(o, "agent_id", &r.Agent, must)
	id(o, "executor_id", &r.Executor, must)
}

func executorMessage(o *object, r *msg.ExecutorRef, data *[]byte) {
	executorRef(o, r)
	blob(o, "data", data, must)
}

func acknowledge(o *object, m *msg.Acknowledge) {
	id(o, "agent_id", &m.Agent, must)
	id(o, "task_id", &m.Task, must)
	uuid(o, "uuid", &m.UUID, must)
}

func acknowledgeOperation(o *object, m *msg.AcknowledgeOperation) {
	id(o, "agent_id", &m.Agent, may) // Mesos requires it, but mesos-go does not send it
	uuid(o, "uuid", &m.UUID, must)
	id(o, "operation_id", &m.Operation, must)
}

func taskRef(o *object, r *msg.TaskRef) {
	id(o, "task_id", &r.Task, must)
	id(o, "agent_id", &r.Agent, may)
}

func operationRef(o *object, r *msg.OperationRef) {
	id(o, "operation_id", &r.Operation, must)
	id(o, "agent_id", &r.Agent, may)
}

func failure(o *object, m *msg.Failure) {
	id(o, "agent_id", &m.Agent, may)
	id(o, "executor_id", &m.Executor, may)
	if o.reading || m.Executor != "" {
		number(o, "status", &m.Status, may)
	}
}

// operation is a step of an ACCEPT. An unknown type of operation does nothing, as in Mesos.
func operation(o *object, op *msg.Operation) {
	name := ""
	var change reservation.Op
	switch do := op.Do.(type) {
	case msg.LaunchTasks:
		name = "LAUNCH"
	case msg.LaunchGroup:
		name = "LAUNCH_GROUP"
	case msg.Unsupported:
		name = do.Name
	case msg.Change:
		change = do.Op
		name = reservation.Name(do.Op)
	}
	text(o, "type", &name, may)
	id(o, "id", &op.ID, may)
	switch name {
	case "LAUNCH":
		do, _ := op.Do.(msg.LaunchTasks)
		message(o, "launch", must, func(o *object) { launch(o, &do) })
		op.Do = do
	case "LAUNCH_GROUP":
		do, _ := op.Do.(msg.LaunchGroup)
		fits := false
		message(o, "launch_group", must, func(o *object) { fits = launchGroup(o, &do) })
		if op.Do = do; !fits {
			op.Do = nil
		}
	default:
		if f := changes[name]; f != nil {
			err := o.fits(func() { op.Do = msg.Change{Op: f(o, change)} })
			if err != nil {
				op.Do = nil
				o.refuseOperation(op.ID, err)
			}
		} else if o.reading && slices.Contains(unsupported, name) {
			op.Do = msg.Unsupported{Name: name}
		}
	}
}

func launch(o *object, do *msg.LaunchTasks) {
	var fit []bool
	list(o, "task_infos", &do.Tasks, func(o *object, t *msg.TaskInfo) {
		err := o.fits(func() { taskInfo(o, t) })
		if err != nil {
			o.refuseTask(*t, msg.ReasonTaskInvalid, err)
		}
		fit = append(fit, err == nil)
	})
	if slices.Contains(fit, false) {
		all := do.Tasks
		do.Tasks = nil
		for i, t := range all {
			if fit[i] {
				do.Tasks = append(do.Tasks, t)
			}
		}
	}
}

// launchGroup reports whether there is something to launch.
func launchGroup(o *object, do *msg.LaunchGroup) bool {
	err := o.fits(func() {
		message(o, "executor", must, func(o *object) { executorInfo(o, &do.Executor) })
		message(o, "task_group", must, func(o *object) { list(o, "tasks", &do.Tasks, taskInfo) })
	})
	if err != nil {
		for _, t := range do.Tasks {
			o.refuseTask(t, msg.ReasonTaskGroupInvalid, err)
		}
	}
	return err == nil
}

// refuseTask adds the event that tells a scheduler about an invalid task. As in Mesos, the call itself succeeds.
func (c *codec) refuseTask(t msg.TaskInfo, why msg.Reason, err error) {
	c.refused = append(c.refused, msg.Update{Status: msg.TaskStatus{Task: t.ID, Agent: t.Agent, State: msg.TaskError, Source: msg.SourceMaster,
		Reason: why, Message: err.Error()}})
}

// refuseOperation is refuseTask for an operation. An operation without an id is dropped without an event.
func (c *codec) refuseOperation(id msg.OperationID, err error) {
	if id != "" {
		c.refused = append(c.refused, msg.UpdateOperation{Status: msg.OperationStatus{Operation: id, State: msg.OperationError, Message: err.Error()}})
	}
}

// unsupported are operations that Mesos supports only for resource providers.
var unsupported = []string{"CREATE_DISK", "DESTROY_DISK"}

// changes are the operations that change resources.
var changes = map[string]func(*object, reservation.Op) reservation.Op{
	"RESERVE":       changeOf("reserve", reserve),
	"UNRESERVE":     changeOf("unreserve", unreserve),
	"CREATE":        changeOf("create", createVolumes),
	"DESTROY":       changeOf("destroy", destroyVolumes),
	"GROW_VOLUME":   changeOf("grow_volume", growVolume),
	"SHRINK_VOLUME": changeOf("shrink_volume", shrinkVolume),
}

func reserve(o *object, op *reservation.Reserve) {
	resources(o, "resources", &op.Resources)
	resources(o, "source", &op.Source)
}

func unreserve(o *object, op *reservation.Unreserve) { resources(o, "resources", &op.Resources) }

func createVolumes(o *object, op *reservation.Create) { resources(o, "volumes", &op.Volumes) }

func destroyVolumes(o *object, op *reservation.Destroy) { resources(o, "volumes", &op.Volumes) }

func growVolume(o *object, op *reservation.Resize) {
	single(o, "volume", &op.Volume)
	var addition resource.Resource
	for r := range op.Grow.All() {
		addition = r
	}
	single(o, "addition", &addition)
	if o.reading && o.err == nil {
		var err error
		if op.Grow, err = resource.New(addition); err != nil {
			o.fail("%w", err)
		}
	}
}

func shrinkVolume(o *object, op *reservation.Resize) {
	single(o, "volume", &op.Volume)
	message(o, "subtract", must, func(o *object) { scalar(o, "value", &op.Shrink) })
}

func changeOf[O reservation.Op](field string, f func(*object, *O)) func(*object, reservation.Op) reservation.Op {
	return func(o *object, op reservation.Op) reservation.Op {
		x, _ := op.(O)
		message(o, field, must, func(o *object) { f(o, &x) })
		return x
	}
}

// scalar is an amount on its own.
func scalar(o *object, name string, v *resource.Scalar) {
	o.value(name, must, true, func(b []byte) error {
		s, err := digits(b)
		if err == nil {
			*v, err = resource.ParseScalar(s)
		}
		return err
	}, func() { o.out = append(o.out, v.String()...) })
}
