package master

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// reconciler tells frameworks the states of their tasks and operations. It owns nothing: open questions stay with their framework.
type reconciler struct {
	*books
	out    *outbox
	alarms *alarms
}

// question asks for the state of a task. If live is set, a task that has ended meanwhile needs no answer.
type question struct {
	msg.TaskRef
	live bool
}

// reconcile sends the states of tasks, each once and without a uuid (docs/failures.md §4). The call names the tasks. If it names
// no task, it is for all live tasks.
func (rc *reconciler) reconcile(f *framework, b msg.Reconcile) error {
	if len(f.asked)+len(b.Tasks) > rc.cfg.Bounds.Tasks {
		return fmt.Errorf("%w: reconciliation of %d tasks while %d wait, %d are allowed", ErrTooLarge, len(b.Tasks), len(f.asked), rc.cfg.Bounds.Tasks)
	}
	for _, r := range b.Tasks {
		if err := msg.ValidateID("task", string(r.Task)); err != nil {
			return fmt.Errorf("%w: %w", ErrInvalid, err)
		}
	}
	if len(b.Tasks) == 0 {
		f.asked = slices.DeleteFunc(f.asked, func(q question) bool { return q.live }) // the new call includes them
		for _, t := range f.sortedTasks() {
			f.asked = append(f.asked, question{msg.TaskRef{Task: t.ID}, true})
		}
	}
	for _, r := range b.Tasks {
		f.asked = append(f.asked, question{r, false})
	}
	if !f.answering.IsSet() {
		rc.answerReconciliation(f)
	}
	return nil
}

// answersPerSecond bounds the answers to reconciliations. A framework's host holds 10,000 messages of a link.
const answersPerSecond = 5_000

func (rc *reconciler) answerReconciliation(f *framework) {
	n := min(len(f.asked), answersPerSecond)
	for _, q := range f.asked[:n] {
		if q.live && f.tasks[q.Task] == nil {
			continue
		}
		if s, known := rc.reconcileOne(f, q.TaskRef); known {
			rc.out.toFramework(f, msg.Update{Status: s})
		}
	}
	if f.asked = f.asked[n:]; len(f.asked) == 0 {
		f.asked = nil
		return
	}
	rc.alarms.ringAfter(&f.answering, time.Second)
}

// reconcileOne returns the state of one task. known is false if the task may run on an agent that has not returned yet. Then the
// framework gets no answer and asks again.
func (rc *reconciler) reconcileOne(f *framework, r msg.TaskRef) (s msg.TaskStatus, known bool) {
	if t := f.tasks[r.Task]; t != nil {
		return rc.reconciled(t), true
	}
	state, since, known := rc.lostState(r.Agent)
	return msg.TaskStatus{Task: r.Task, Agent: r.Agent, State: state.For(f.info.Capabilities), Source: msg.SourceMaster,
		Reason: msg.ReasonReconciliation, Message: "not among the live tasks", Time: rc.now, UnreachableTime: since}, known
}

// reconciled returns the last update of a live task that its framework got, or the state of the task if there was no update.
func (rc *reconciler) reconciled(t *task) msg.TaskStatus {
	s := t.Forwarded
	if s.Task == "" {
		s = msg.TaskStatus{Task: t.ID, State: t.State}
	}
	s.Agent, s.Executor = t.Agent, t.Executor
	s.Labels = t.locks.AddTo(s.Labels)
	s.Source, s.Reason, s.Message, s.UUID, s.Time = msg.SourceMaster, msg.ReasonReconciliation, "the last state passed on", msg.UUID{}, rc.now
	return s
}

// lostState returns the state of a task that is not among the live ones, from the list that has its agent (docs/failures.md §4).
// known is false if this master cannot know the state yet.
func (rc *reconciler) lostState(id offer.AgentID) (s msg.TaskState, since offer.Time, known bool) {
	if id == "" && len(rc.recovered) > 0 {
		return 0, 0, false
	}
	switch rc.whereIs(id) {
	case agentRecovered:
		return 0, 0, false
	case agentRegistered:
		return msg.TaskGone, 0, true
	case agentUnreachable:
		l, _ := rc.unreachable.get(id)
		return msg.TaskUnreachable, l.since, true
	case agentGone:
		return msg.TaskGoneByOperator, 0, true
	}
	return msg.TaskUnknown, 0, true
}

// reconcileOperations sends the states of operations, each once and without a uuid (docs/failures.md §4). The call names the
// operations. If it names no operation, it is for all in the books.
func (rc *reconciler) reconcileOperations(f *framework, b msg.ReconcileOperations) error {
	if n, most := len(b.Operations), rc.cfg.Bounds.Tasks; n > most {
		return fmt.Errorf("%w: reconciliation of %d operations, %d are allowed", ErrTooLarge, n, most)
	}
	for _, r := range b.Operations {
		if err := msg.ValidateID("operation", string(r.Operation)); err != nil {
			return fmt.Errorf("%w: %w", ErrInvalid, err)
		}
	}
	refs := b.Operations
	if len(refs) == 0 {
		for _, id := range slices.Sorted(maps.Keys(f.ops)) {
			refs = append(refs, msg.OperationRef{Operation: id})
		}
	}
	for _, r := range refs {
		rc.out.tellOperation(f, rc.operationState(f, r))
	}
	return nil
}

// operationState returns the state of one operation.
func (rc *reconciler) operationState(f *framework, r msg.OperationRef) msg.OperationStatus {
	if o := f.ops[r.Operation]; o != nil {
		s := o.Status
		s.UUID = msg.UUID{}
		return s
	}
	s := msg.OperationStatus{Operation: r.Operation, State: msg.OperationUnknown, Message: "not in the master's books", Agent: r.Agent}
	switch rc.whereIs(r.Agent) {
	case agentRecovered:
		s.State, s.Message = msg.OperationRecovering, "its agent is not back yet; ask again"
	case agentUnreachable:
		s.State, s.Message = msg.OperationUnreachable, "its agent is out of contact"
	case agentGone:
		s.State, s.Message = msg.OperationGoneByOperator, goneText
	}
	return s
}
