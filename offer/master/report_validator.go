package master

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// reportValidator checks the report of a returning agent against the books. It owns nothing: the parts of a long report stay with their link.
type reportValidator struct{ *books }

// agentReport is a checked ReregisterAgent message, in the form of the books.
type agentReport struct {
	info         msg.AgentInfo
	total        resources
	listed       map[offer.FrameworkID]msg.FrameworkInfo
	executors    map[executorKey]*executor
	tasks        map[taskKey]*task
	ops          map[msg.UUID]msg.OperationReport
	capabilities msg.AgentCapabilities
	completed    map[offer.FrameworkID]bool // frameworks that have ended; their executors and tasks are leftovers
	leftovers    []reportedLeftover
	health       msg.AgentHealth
}

func (r *agentReport) sortedTasks() []*task { return sortedValues(r.tasks, taskKey.compare) }

func (r *agentReport) sortedExecutors() []*executor {
	return sortedValues(r.executors, executorKey.compare)
}

// uses lists the resources of the report's tasks and executors.
func (r *agentReport) uses() []offer.Use {
	var out []offer.Use
	for _, t := range r.sortedTasks() {
		if t.holds() && !t.Resources.IsEmpty() {
			out = append(out, offer.Use{Framework: t.Framework, Role: t.Role, Resources: t.Resources})
		}
	}
	for _, e := range r.sortedExecutors() {
		if !e.Info.Resources.IsEmpty() {
			out = append(out, offer.Use{Framework: e.Info.Framework, Role: e.Role, Resources: e.Info.Resources})
		}
	}
	return out
}

// gather joins the parts of a long report (msg.ReregisterAgent.Parts) in b. whole is false while parts are missing. If one part is
// refused, all later ones are refused too: with half a report, the agent would seem to have lost the other half.
func (rv reportValidator) gather(l *link, b *msg.ReregisterAgent) (whole bool, err error) {
	if !b.More && l.report == nil && l.refused == nil {
		return true, nil
	}
	if l.refused == nil {
		l.refused = rv.join(l, b)
	}
	if l.refused != nil || b.More {
		err = l.refused
		l.skipReport(*b, err)
		return false, err
	}
	b.Frameworks, b.Executors, b.Tasks, b.Operations = l.report.Frameworks, l.report.Executors, l.report.Tasks, l.report.Operations
	b.LeftFrameworks, b.LeftExecutors, b.LeftTasks = l.report.LeftFrameworks, l.report.LeftExecutors, l.report.LeftTasks
	l.report = nil
	return true, nil
}

// skipReport notes why a part of a report was refused, until the last part has come.
func (l *link) skipReport(b msg.ReregisterAgent, why error) {
	l.refused = why
	if !b.More {
		l.refused = nil
	}
}

// join adds a part to the report of a link. If there is an error, the report is dropped.
func (rv reportValidator) join(l *link, b *msg.ReregisterAgent) error {
	r := l.report
	l.report = nil
	if r == nil || r.Info.ID != b.Info.ID {
		if err := rv.allow(Request{Action: RegisterAgent, Principal: l.principal, Agent: b.Info.ID}); err != nil {
			return err
		}
		r = &msg.ReregisterAgent{Info: b.Info}
	}
	r.Frameworks, r.Executors = append(r.Frameworks, b.Frameworks...), append(r.Executors, b.Executors...)
	r.Operations = append(r.Operations, b.Operations...)
	for _, t := range b.Tasks {
		r.Tasks = append(r.Tasks, t.Brief())
	}
	r.LeftFrameworks, r.LeftExecutors = append(r.LeftFrameworks, b.LeftFrameworks...), append(r.LeftExecutors, b.LeftExecutors...)
	for _, t := range b.LeftTasks {
		r.LeftTasks = append(r.LeftTasks, t.Brief())
	}
	bounds := &rv.cfg.Bounds
	for _, part := range []struct {
		what       string
		has, bound int
	}{
		{"frameworks", len(r.Frameworks), bounds.Frameworks},
		{"executors", len(r.Executors), bounds.AgentTasks},
		{"tasks", len(r.Tasks), bounds.AgentTasks},
		{"operations", len(r.Operations), bounds.PendingOperations},
		{"frameworks with leftovers", len(r.LeftFrameworks), bounds.Frameworks},
		{"leftovers", max(len(r.LeftExecutors), len(r.LeftTasks)), bounds.AgentTasks},
	} {
		if part.has > part.bound {
			return fmt.Errorf("%w: report of agent %s with %d %s or more, %d are allowed", ErrTooLarge, b.Info.ID, part.has, part.what, part.bound)
		}
	}
	l.report = r
	return nil
}

// readReport checks a report. It changes nothing.
func (rv reportValidator) readReport(b msg.ReregisterAgent) (*agentReport, error) {
	r, err := rv.readHolders(b)
	if err != nil {
		return nil, err
	}
	if err := rv.readOperations(r, b.Operations); err != nil {
		return nil, err
	}
	if err := rv.readLeftovers(r, b); err != nil {
		return nil, err
	}
	return r, rv.boundRecovered(r)
}

// readHolders checks the frameworks, executors and tasks of a report.
func (rv reportValidator) readHolders(b msg.ReregisterAgent) (*agentReport, error) {
	r := &agentReport{info: b.Info, total: b.Total, listed: map[offer.FrameworkID]msg.FrameworkInfo{},
		ops: map[msg.UUID]msg.OperationReport{}, capabilities: b.Capabilities, health: cutHealth(b.Health),
		executors: map[executorKey]*executor{}, tasks: map[taskKey]*task{}, completed: map[offer.FrameworkID]bool{}}
	if len(b.Tasks) > rv.cfg.Bounds.AgentTasks || len(b.Executors) > rv.cfg.Bounds.AgentTasks {
		return nil, fmt.Errorf("%w: %d tasks and %d executors; raise Bounds.AgentTasks", ErrTooLarge, len(b.Tasks), len(b.Executors))
	}
	for _, info := range b.Frameworks {
		if err := rv.readFramework(r, info); err != nil {
			return nil, err
		}
	}
	for _, e := range b.Executors {
		if err := rv.readExecutor(r, e); err != nil {
			return nil, err
		}
	}
	for _, t := range b.Tasks {
		if err := rv.readTask(r, t); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (rv reportValidator) readFramework(r *agentReport, info msg.FrameworkInfo) error {
	if err := msg.ValidateID("framework", string(info.ID)); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if err := usertext.AllowStored(rv.validator.validFramework(info, nil)); err != nil { // it may have subscribed under older rules
		return err
	}
	if _, twice := r.listed[info.ID]; twice {
		return fmt.Errorf("%w: framework %s is listed twice", ErrInvalid, info.ID)
	}
	r.listed[info.ID] = info
	if rv.completed.has(info.ID) || rv.hasOtherOwner(info) {
		r.completed[info.ID] = true
	}
	return nil
}

// checkListed returns an error if the framework of a task or executor is unknown: it must be in the report or in the books.
func (rv reportValidator) checkListed(r *agentReport, id offer.FrameworkID) error {
	if rv.completed.has(id) {
		r.completed[id] = true
		return nil
	}
	if _, listed := r.listed[id]; !listed && rv.frameworks[id] == nil {
		return fmt.Errorf("%w: %q is not listed", ErrNoFramework, id)
	}
	return nil
}

func (rv reportValidator) readExecutor(r *agentReport, e msg.ExecutorReport) error {
	key := executorKey{e.Info.Framework, e.Info.ID}
	if err := msg.ValidateID("executor", string(e.Info.ID)); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if err := rv.validator.boundExecutor(e.Info); err != nil {
		return err
	}
	if err := rv.readUse(r, e.Info.Framework, e.Role, e.Info.Resources); err != nil {
		return fmt.Errorf("executor %q: %w", e.Info.ID, err)
	}
	if r.executors[key] != nil {
		return fmt.Errorf("%w: executor %q of %s is listed twice", ErrInvalid, e.Info.ID, e.Info.Framework)
	}
	e.Info.Resources = e.Info.Resources.Unallocate()
	found := &executor{ExecutorReport{Agent: r.info.ID, Info: e.Info, Role: e.Role}}
	if r.completed[e.Info.Framework] {
		r.addLeftover(found.leftoverRow())
	} else {
		r.executors[key] = found
	}
	return nil
}

func (rv reportValidator) readTask(r *agentReport, t msg.TaskReport) error {
	key := taskKey{t.Framework, t.Info.ID}
	if err := msg.ValidateID("task", string(t.Info.ID)); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if err := rv.readUse(r, t.Framework, t.Role, t.Info.Resources); err != nil {
		return fmt.Errorf("task %q: %w", t.Info.ID, err)
	}
	if !agentMaySay(t.State) || !agentMaySay(t.Forwarded.State) {
		return fmt.Errorf("%w: task %q is in state %s, its last update %s; only masters say so", ErrInvalid, t.Info.ID, t.State, t.Forwarded.State)
	}
	if r.tasks[key] != nil {
		return fmt.Errorf("%w: task %q of %s is listed twice", ErrInvalid, t.Info.ID, t.Framework)
	}

	labels := taskmeta.WithoutHeaders(t.Info.Labels)
	row := TaskReport{Framework: t.Framework, Agent: r.info.ID, ID: t.Info.ID, Name: msg.CutText(t.Info.Name, rv.cfg.Bounds.Text), Role: t.Role,
		Executor: t.Executor, Resources: t.Info.Resources.Unallocate(),
		Labels: msg.CutLabels(labels, rv.cfg.Bounds.Labels, rv.cfg.Bounds.LabelBytes), State: t.State, Launched: rv.now}
	if t.Age > 0 && t.Age < rv.now.Sub(0) {
		row.Launched = rv.now.Add(-t.Age)
	}
	if rv.validator.validContainer(subject{what: "a task"}, t.Info.Container, t.Info.Discovery) == nil && rv.validator.validHealthCheck(t.Info.HealthCheck) == nil {
		row.Details = detailsOf(t.Info)
	}
	info, own := r.listed[t.Framework], t.Info.Executor
	if f := rv.frameworks[t.Framework]; f != nil && info.ID == "" {
		info = f.info
	}
	if e := r.executors[executorKey{t.Framework, t.Executor}]; e != nil {
		own = &e.Info
	}
	row.User, row.Command = msg.CutText(userOf(t.Info, own, info), rv.cfg.Bounds.Text), commandLine(t.Info)
	if !t.Forwarded.UUID.IsZero() {
		row.Forwarded = rv.validator.cutStatus(t.Forwarded)
		row.Forwarded.Task, row.Forwarded.Agent, row.Forwarded.Data = t.Info.ID, r.info.ID, nil
	}
	if t.Info.Command != nil && t.Info.Executor == nil {
		row.Executor = "" // executors of command tasks are not in the books
	}
	switch found := newTask(&row, t.Info); {
	case !r.completed[t.Framework]:
		r.tasks[key] = found
	case found.holds():
		r.addLeftover(found.leftoverRow(msg.TaskKilling))
	}
	return nil
}

// readUse checks the framework, role and resources of a task or executor. Its resources may be allocated to this role only.
func (rv reportValidator) readUse(r *agentReport, f offer.FrameworkID, held role.Name, used resources) error {
	if err := rv.checkListed(r, f); err != nil {
		return err
	}
	if err := rv.cfg.Bounds.Names.Check(held); err != nil {
		return fmt.Errorf("%w: role: %w", ErrInvalid, err)
	}
	if err := rv.validator.boundResources(subject{what: "a task or executor"}, used); err != nil {
		return err
	}
	for e := range used.All() {
		if e.AllocationRole != "" && e.AllocationRole != held {
			return fmt.Errorf("%w: %s is not allocated to %s", ErrInvalid, e, held)
		}
	}
	return nil
}

// readOperations checks the operations of an agent's report.
func (rv reportValidator) readOperations(r *agentReport, list []msg.OperationReport) error {
	if len(list) > rv.cfg.Bounds.PendingOperations {
		return fmt.Errorf("%w: %d operations; raise Bounds.PendingOperations", ErrTooLarge, len(list))
	}
	for _, o := range list {
		if err := rv.readOperation(r, o); err != nil {
			return err
		}
	}
	return nil
}

// readOperation checks one operation of an agent's report.
func (rv reportValidator) readOperation(r *agentReport, o msg.OperationReport) error {
	if err := errors.Join(msg.ValidateID("operation", string(o.Status.Operation)), msg.ValidateID("framework", string(o.Framework))); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	switch o.Status.State {
	case msg.OperationPending, msg.OperationFinished, msg.OperationFailed, msg.OperationDropped:
	default:
		return fmt.Errorf("%w: operation %q is %s; only masters say so", ErrInvalid, o.Status.Operation, o.Status.State)
	}
	if o.Status.State.Terminal() == o.Status.UUID.IsZero() {
		return fmt.Errorf("%w: operation %q is %s, with a uuid %t", ErrInvalid, o.Status.Operation, o.Status.State, !o.Status.UUID.IsZero())
	}
	if _, twice := r.ops[o.UUID]; twice || o.UUID.IsZero() {
		return fmt.Errorf("%w: operation %q has no name, or one that is listed twice", ErrInvalid, o.Status.Operation)
	}
	o.Status.Message = msg.CutText(o.Status.Message, rv.cfg.Bounds.Text)
	r.ops[o.UUID] = o
	return nil
}

// unknownFrameworks lists the frameworks of a report that are not in the books.
func (rv reportValidator) unknownFrameworks(r *agentReport) []offer.FrameworkID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.listed)), func(id offer.FrameworkID) bool {
		return rv.frameworks[id] != nil || r.completed[id]
	})
}

// boundRecovered returns an error if the new frameworks of a report exceed a bound.
func (rv reportValidator) boundRecovered(r *agentReport) error {
	unknown := rv.unknownFrameworks(r)
	if n := len(rv.frameworks) + len(unknown); n > rv.cfg.Bounds.Frameworks && len(unknown) > 0 {
		return fmt.Errorf("%w: it would make %d frameworks; raise Bounds.Frameworks", ErrFull, n)
	}
	var roles []role.Name
	for _, id := range unknown {
		roles = append(roles, r.listed[id].Roles...)
	}
	slices.Sort(roles)
	return rv.boundRoles(nil, slices.Compact(roles))
}

// roomForReport returns an error if a registered agent would have too many tasks or operations: those of its report, and the ones
// in the books that the report does not list. The agent is asked about the latter.
func (rv reportValidator) roomForReport(a *agent, r *agentReport) error {
	tasks, ops := len(r.tasks), len(r.ops)
	for _, t := range a.sortedTasks() {
		if r.tasks[t.agentKey()] == nil && !t.State.Terminal() {
			tasks++
		}
	}
	for _, o := range a.sortedOps() {
		if _, listed := r.ops[o.UUID]; !listed && !o.Status.State.Terminal() {
			ops++
		}
	}
	switch {
	case tasks > rv.cfg.Bounds.AgentTasks:
		return fmt.Errorf("%w: agent %s would have %d tasks; raise Bounds.AgentTasks", ErrFull, a.info.ID, tasks)
	case ops > rv.cfg.Bounds.PendingOperations:
		return fmt.Errorf("%w: agent %s would have %d operations; raise Bounds.PendingOperations", ErrFull, a.info.ID, ops)
	}
	return nil
}

// keepsNames returns an error if the report gives an id to a pending operation that has no id. This can happen only if the report
// came on the link that the operation was sent on.
func (a *agent) keepsNames(r *agentReport) error {
	for _, p := range a.pending {
		if o, listed := r.ops[p.uuid]; listed && a.ops[p.uuid] == nil {
			return fmt.Errorf("%w: operation %q has the name of one without an id that is under way", ErrInvalid, o.Status.Operation)
		}
	}
	return nil
}

// readLeftovers checks the leftovers in an agent's report, and adds them to r.
func (rv reportValidator) readLeftovers(r *agentReport, b msg.ReregisterAgent) error {
	if !rv.cfg.AwaitProcesses || len(b.LeftTasks)+len(b.LeftExecutors) == 0 {
		return nil
	}
	left, err := rv.readHolders(msg.ReregisterAgent{Info: b.Info, Frameworks: b.LeftFrameworks, Executors: b.LeftExecutors,
		Tasks: b.LeftTasks})
	if err != nil {
		return fmt.Errorf("leftovers: %w", err)
	}
	for _, t := range left.sortedTasks() {
		left.addLeftover(t.leftoverRow(msg.TaskKilling))
	}
	for _, e := range left.sortedExecutors() {
		left.addLeftover(e.leftoverRow())
	}
	r.leftovers = append(r.leftovers, left.leftovers...)
	return nil
}
