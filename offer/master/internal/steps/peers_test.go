package steps_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// An agent starts and ends its tasks at once.
type agent struct {
	site  *site
	link  msg.Link
	info  msg.AgentInfo
	total resource.Resources
	tasks []*task

	operations   []msg.OperationReport // it reports them when it returns
	ignoresPings bool
}

type task struct {
	msg.TaskReport
	owner *scheduler
}

var capabilities = msg.AgentCapabilities{ResourceProvider: true, OperationFeedback: true, Leftovers: true, Lending: true, CachesFrameworks: true}

func (a *agent) send(body msg.Message) { a.site.send(a.link, body) }

func (a *agent) register() {
	a.link = a.site.connect(a.info.Hostname, a.receive)
	a.send(msg.RegisterAgent{Info: a.info, Total: a.total, Capabilities: capabilities})
}

func (a *agent) reregister() {
	report := msg.ReregisterAgent{Info: a.info, Total: a.total, Capabilities: capabilities, Operations: a.operations}
	for i, t := range a.tasks {
		report.Tasks = append(report.Tasks, t.TaskReport)

		isFirstOfOwner := i == slices.IndexFunc(a.tasks, func(other *task) bool { return other.owner == t.owner })
		if isFirstOfOwner {
			report.Frameworks = append(report.Frameworks, t.owner.info)
			report.Executors = append(report.Executors, msg.ExecutorReport{Info: *t.owner.executor(), Role: t.Role})
		}
	}

	a.link = a.site.connect(a.info.Hostname, a.receive)
	a.send(report)
}

func (a *agent) receive(body msg.Message) {
	switch m := body.(type) {
	case msg.AgentRegistered:
		a.info.ID = m.Agent
	case msg.Ping:
		if !a.ignoresPings {
			a.send(msg.Pong{})
		}
	case msg.RunTasks:
		a.run(m)
	case msg.KillTask:
		a.kill(func(t *task) bool { return t.Info.ID == m.Task }, "")
	case msg.Drain:
		a.kill(func(*task) bool { return true }, "")
	case msg.StopExecutor:
		a.kill(func(t *task) bool { return t.Framework == m.Framework }, "")
		a.send(msg.ExitedExecutor{Framework: m.Framework, Executor: m.Executor})
	case msg.ShutdownFramework:
		a.tasks = slices.DeleteFunc(a.tasks, func(t *task) bool { return t.Framework == m.Framework })
	case msg.AwaitRelease:
		a.send(msg.Released{Holders: m.Holders})
	case msg.ApplyOperation:
		a.apply(m)
	}
}

func (a *agent) run(m msg.RunTasks) {
	owner := a.site.schedulerOf(m.Framework.ID)
	if !owner.info.Preemptible() {
		a.kill(func(t *task) bool { return t.owner.info.Preemptible() }, msg.ReasonContainerPreempted)
	}

	for _, info := range m.Tasks {
		t := &task{msg.TaskReport{Framework: owner.info.ID, Role: m.Role, Executor: m.Executor.ID, Info: info}, owner}
		a.tasks = append(a.tasks, t)

		if taskmeta.GangOf(info.Labels).Members > 0 {
			a.send(msg.MemberReady{Framework: t.Framework, Task: info.ID})
		}
		a.report(t, msg.TaskRunning, "")
	}
}

func (a *agent) kill(isChosen func(*task) bool, why msg.Reason) {
	for _, t := range slices.Clone(a.tasks) {
		if isChosen(t) {
			a.report(t, msg.TaskKilled, why)
		}
	}
}

func (a *agent) report(t *task, state msg.TaskState, why msg.Reason) {
	t.State = state
	status := msg.TaskStatus{Task: t.Info.ID, State: state, Reason: why, Source: msg.SourceExecutor, UUID: a.site.nextUUID()}
	a.send(msg.StatusUpdate{Framework: t.Framework, Status: status, Latest: state})

	if state.Terminal() {
		a.tasks = slices.DeleteFunc(a.tasks, func(other *task) bool { return other == t })
	}
}

func (a *agent) apply(m msg.ApplyOperation) {
	var err error
	a.total, err = reservation.Convert(a.total, m.Op)
	require.NoError(a.site.tb, err)

	update := msg.OperationUpdate{UUID: m.UUID}
	if m.ID != "" {
		update.Status = msg.OperationStatus{Operation: m.ID, State: msg.OperationFinished, Agent: a.info.ID, UUID: a.site.nextUUID()}
	}
	a.send(update)
}

// A scheduler has one role, and launches its waiting shapes in their order. It leaves reservations idle.
type scheduler struct {
	site *site
	link msg.Link
	info msg.FrameworkInfo

	waiting       []offer.Shape
	services      map[offer.AgentID]resource.Quantities
	inverseOffers []msg.OfferID

	hasLeft    bool
	hasNoHints bool
	onOffers   func([]msg.Offer) // nil: launch
}

func (s *site) addScheduler(name string, in role.Name) *scheduler {
	f := &scheduler{site: s, waiting: []offer.Shape{{ID: 1, Unit: smallTask}}, services: map[offer.AgentID]resource.Quantities{}}
	f.info = msg.FrameworkInfo{
		Name: name, User: name, Principal: name, Roles: []role.Name{in}, FailoverTimeout: failoverTimeout, Checkpoint: true,
		Capabilities: msg.Capabilities{MultiRole: true, PartitionAware: true, ReservationRefinement: true, SharedResources: true, GPUResources: true},
	}

	s.schedulers = append(s.schedulers, f)
	return f
}

func (s *site) schedulerOf(id offer.FrameworkID) *scheduler {
	return s.schedulers[slices.IndexFunc(s.schedulers, func(f *scheduler) bool { return f.info.ID == id })]
}

func (f *scheduler) send(body msg.Message) { f.site.send(f.link, body) }

func (f *scheduler) executor() *msg.ExecutorInfo {
	return &msg.ExecutorInfo{ID: "executor", Framework: f.info.ID, Command: &msg.CommandInfo{Value: "work"}}
}

func (f *scheduler) subscribe() {
	f.link = f.site.connect(f.info.Name, f.receive)
	f.send(msg.Subscribe{Framework: f.info, WantsStanding: !f.hasNoHints})
	f.sendHint()
}

func (f *scheduler) sendHint() {
	if f.hasNoHints {
		return
	}

	hint := &offer.Hint{Unit: f.waiting[0].Unit}
	for _, id := range slices.Sorted(maps.Keys(f.services)) {
		hint.Services = append(hint.Services, offer.Service{Agent: id, Holds: f.services[id]})
	}

	for _, shape := range f.waiting {
		switch {
		case shape.Count == 0:
		case len(hint.Shapes) == 0:
			hint.Unit, hint.Count = shape.Unit, shape.Count
			hint.Shapes = []offer.Shape{shape}
		case len(hint.Shapes) < offer.MaxShapes:
			hint.Shapes = append(hint.Shapes, shape)
		case len(hint.More) < 3*offer.MaxShapes:
			hint.More = append(hint.More, shape)
		default:
			hint.Unlisted += shape.Count
		}
	}
	f.send(msg.SetHint{Role: f.info.Roles[0], Hint: hint})
}

func (f *scheduler) receive(body msg.Message) {
	switch m := body.(type) {
	case msg.Subscribed:
		f.info.ID = m.Framework
	case msg.Offers:
		if f.onOffers != nil {
			f.onOffers(m.Offers)
		} else {
			f.launch(m.Offers)
		}
	case msg.InverseOffers:
		for _, o := range m.Offers {
			f.inverseOffers = append(f.inverseOffers, o.ID)
		}
	case msg.Update:
		if status := m.Status; !status.UUID.IsZero() {
			f.send(msg.Acknowledge{Agent: status.Agent, Task: status.Task, UUID: status.UUID})
		}
	case msg.UpdateOperation:
		if status := m.Status; !status.UUID.IsZero() {
			f.send(msg.AcknowledgeOperation{Agent: status.Agent, Operation: status.Operation, UUID: status.UUID})
		}
	}
}

// An answer has the tasks for one offer.
type answer struct {
	msg.Offer
	left  resource.Resources
	tasks []msg.TaskInfo
}

// launch starts as many whole jobs as fit, and declines the other offers.
func (f *scheduler) launch(offers []msg.Offer) {
	var answers []*answer
	for _, o := range offers {
		answers = append(answers, &answer{Offer: o, left: o.Resources.Unreserved()})
	}
	for i := range f.waiting {
		f.place(&f.waiting[i], answers)
	}

	hasLaunched := false
	for _, a := range answers {
		if len(a.tasks) == 0 {
			f.send(msg.Decline{Offers: []msg.OfferID{a.ID}})
			continue
		}

		f.send(msg.Accept{Offers: []msg.OfferID{a.ID}, Operations: []msg.Operation{msg.Launch(a.tasks...)}, Filters: msg.Filters{None: true}})
		hasLaunched = true
	}

	if hasLaunched {
		f.sendHint()
	}
}

// place adds the whole jobs of a shape that fit to the answers.
func (f *scheduler) place(shape *offer.Shape, answers []*answer) {
	fitting := 0
	for _, a := range answers {
		fitting += a.roomFor(shape)
	}

	starting := min(fitting, shape.Count)
	starting -= starting % max(shape.Members, 1)
	countAfter := shape.Count - starting

	for _, a := range answers {
		for range min(a.roomFor(shape), shape.Count-countAfter) {
			t := f.nextTask(shape, a)
			a.tasks = append(a.tasks, t)
			a.left = a.left.SubSaturating(t.Resources)
		}
	}
}

func (a *answer) roomFor(shape *offer.Shape) int {
	if a.TimeLimit > 0 && shape.TimeLimit == 0 {
		return 0
	}

	most := resource.Scalar(shape.Count)
	for name, need := range shape.Unit.All() {
		most = min(most, a.left.Quantity(name)/need)
	}
	return int(most)
}

func (f *scheduler) nextTask(shape *offer.Shape, a *answer) msg.TaskInfo {
	shape.Count--

	t := msg.TaskInfo{
		ID:        msg.TaskID(fmt.Sprint("task-", f.site.nextSerial())),
		Agent:     a.Agent,
		Resources: a.left.ShrinkTo(shape.Unit, nil),
		Executor:  f.executor(),
	}

	if shape.TimeLimit > 0 {
		const margin = 5 * time.Minute // for the grace period
		t.MaxCompletion = shape.TimeLimit - margin
	}
	if shape.Members > 1 {
		gang := taskmeta.Gang{Members: shape.Members, Name: fmt.Sprint("gang-", shape.Count/shape.Members)}
		t.Labels = []resource.Label{gang.Label()}
	}
	if shape.Service {
		f.services[a.Agent] = f.services[a.Agent].Add(shape.Unit)
	}
	return t
}
