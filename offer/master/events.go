package master

import (
	"cmp"
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// An Event is one change of the books, for operators. All types are in this package. Together the events describe all changes of a
// [Snapshot]. They have complete rows, so that a reader only replaces or removes rows ([Snapshot.Apply]). String returns one line of
// text.
type Event interface {
	fmt.Stringer
	apply(s *Snapshot) // applies the event to s
}

// OfferEnd says how an offer ended.
type OfferEnd uint8

// The ends of an offer.
const (
	OfferAccepted  OfferEnd = iota + 1
	OfferDeclined           // by the framework
	OfferRescinded          // taken back by the master; the framework is told
	OfferDiscarded          // the framework is gone, or the offer was in an invalid list; the framework is not told
)

// String returns the name of e.
func (e OfferEnd) String() string {
	switch e {
	case OfferAccepted:
		return "accepted"
	case OfferDeclined:
		return "declined"
	case OfferRescinded:
		return "rescinded"
	case OfferDiscarded:
		return "discarded"
	}
	return fmt.Sprintf("OfferEnd(%d)", uint8(e))
}

type (
	// AgentAdded: an agent was registered or returned. It is no longer recovered or unreachable.
	AgentAdded struct{ Agent AgentReport }
	// AgentUpdated: a row of an agent changed: its link, its total, its activity.
	AgentUpdated struct{ Agent AgentReport }
	// AgentRemoved: an agent is no longer registered. Its tasks, executors and operations were removed before. If it is unreachable
	// or gone now, AgentUnreachable or AgentGone follows.
	AgentRemoved struct {
		Agent offer.AgentID
		Why   string
	}
	// AgentsInherited: this master started to lead. These are all agents of its registry.
	AgentsInherited struct {
		Recovered   []RecoveredRow
		Unreachable []UnreachableRow
		Gone        []GoneRow
	}
	// AgentRecovered: an agent of the registry has not returned yet, or operators changed their orders for it. It is no longer
	// unreachable.
	AgentRecovered struct{ Agent RecoveredRow }
	// AgentUnreachable: an agent is unreachable, or operators changed their orders for it. It is no longer recovered.
	AgentUnreachable struct{ Agent UnreachableRow }
	// AgentGone: an operator marked an agent gone. It is no longer recovered or unreachable.
	AgentGone struct{ Agent GoneRow }
	// AgentForgotten: an unreachable or gone agent was forgotten, because of its age or of the bound.
	AgentForgotten struct{ Agent offer.AgentID }
	// FrameworkAdded: a framework subscribed for the first time, or an agent reported it.
	FrameworkAdded struct{ Framework FrameworkReport }
	// FrameworkUpdated: a row of a framework changed: its state or its info.
	FrameworkUpdated struct{ Framework FrameworkReport }
	// FrameworkRemoved: a framework ended, with all its tasks and executors. Info is its last description and is read-only.
	FrameworkRemoved struct {
		Framework offer.FrameworkID
		Why       string
		Info      *msg.FrameworkInfo
	}
	// ExecutorAdded: the first task of an executor was launched, or an agent reported the executor.
	ExecutorAdded struct{ Executor ExecutorReport }
	// ExecutorRemoved: an executor ended, or its agent was lost.
	ExecutorRemoved struct{ Executor msg.ExecutorRef }
	// TaskAdded: a task was launched, or an agent reported it. Rows of tasks are shared and read-only.
	TaskAdded struct{ Task *TaskReport }
	// TaskUpdated: a row of a task changed. NewStatus is true if the task has a new state or status. Else only the master's own
	// fields changed.
	TaskUpdated struct {
		Task      *TaskReport
		NewStatus bool `digest:"-"` // missing in older tapes
	}
	// TaskRemoved: a task left the books; Task is its last row.
	TaskRemoved struct{ Task *TaskReport }
	// LeftoverChanged: a task or an executor has ended for its framework, but still holds its resources; or with Gone, it has freed
	// them. For an executor, Task has no ID. For a task it comes again if the state changes. A Snapshot has no leftovers, but reads of
	// tasks list them.
	LeftoverChanged struct {
		Task      *TaskReport
		Framework *msg.FrameworkInfo // read-only
		Gone      bool
	}
	// TaskRefused: a task was not launched. Status is the answer to the framework.
	TaskRefused struct {
		Framework offer.FrameworkID
		Status    msg.TaskStatus
	}
	// OfferMade: an offer was sent.
	OfferMade struct{ Offer msg.Offer }
	// OfferEnded: an offer is no longer outstanding. Why is set for OfferRescinded.
	OfferEnded struct {
		Offer     msg.OfferID
		Framework offer.FrameworkID
		How       OfferEnd
		Why       offer.RescindReason
	}
	// OperationAdded: an operation was applied and sent to its agent, or an agent reported it.
	OperationAdded struct{ Operation OperationReport }
	// OperationUpdated: the agent reported a new status of an operation.
	OperationUpdated struct{ Operation OperationReport }
	// OperationRemoved: an operation left the books. Either it ended, and was acknowledged if necessary, or its agent left or
	// returned on another link. Operation is its last row.
	OperationRemoved struct{ Operation OperationReport }
	// OperationRefused: an operation of an Accept was refused. Why has the reason.
	OperationRefused struct {
		Agent     offer.AgentID
		Framework offer.FrameworkID
		ID        msg.OperationID // "": its framework was not told
		Op        reservation.Op  // nil: an unsupported one
		Why       string
	}
	// CallDropped: a call had no effect, and neither an answer nor the error of Step says why.
	CallDropped struct {
		From msg.Node
		Why  string
	}
	// InverseOfferMade: a framework was asked to leave an agent.
	InverseOfferMade struct{ Offer msg.InverseOffer }
	// InverseOfferEnded: an inverse offer has ended. If the framework answered it, AgentUpdated follows.
	InverseOfferEnded struct {
		Offer     msg.OfferID
		Framework offer.FrameworkID
		Agent     offer.AgentID
		How       OfferEnd
	}
	// MachineUpdated: the mode or window of a machine changed. UP means that it left the schedule.
	MachineUpdated struct{ Machine MachineReport }
	// ScheduleChanged has the new maintenance schedule.
	ScheduleChanged struct{ Windows []msg.MaintenanceWindow }
	// WeightsChanged: an operator set weights.
	WeightsChanged struct{ Weights []role.Weight }
	// QuotaChanged: an operator set quota.
	QuotaChanged struct{ Configs []quota.Config }
)

// Each event has one line of text for a timeline, and applies its change to a snapshot.

func (e AgentAdded) String() string { return "agent " + e.Agent.String() + " added" }
func (e AgentAdded) apply(s *Snapshot) {
	s.found(e.Agent.Info.ID)
	s.Agents = put(s.Agents, e.Agent, compareAgents)
}

func (e AgentUpdated) String() string    { return "agent " + e.Agent.String() + " updated" }
func (e AgentUpdated) apply(s *Snapshot) { s.Agents = put(s.Agents, e.Agent, compareAgents) }

func (e AgentRemoved) String() string { return fmt.Sprintf("agent %s removed: %s", e.Agent, e.Why) }
func (e AgentRemoved) apply(s *Snapshot) {
	s.Agents = drop(s.Agents, AgentReport{Info: msg.AgentInfo{ID: e.Agent}}, compareAgents)
}

func (e AgentsInherited) String() string {
	return fmt.Sprintf("agents of the registry: %d to come back, %d out of contact, %d gone", len(e.Recovered), len(e.Unreachable), len(e.Gone))
}
func (e AgentsInherited) apply(s *Snapshot) {
	s.Recovered, s.Unreachable, s.Gone = e.Recovered, e.Unreachable, e.Gone
}

func (e AgentRecovered) String() string { return "agent " + e.Agent.String() }
func (e AgentRecovered) apply(s *Snapshot) {
	s.found(e.Agent.Info.ID)
	s.Recovered = put(s.Recovered, e.Agent, compareRecovered)
}

func (e AgentUnreachable) String() string { return "agent " + e.Agent.String() }
func (e AgentUnreachable) apply(s *Snapshot) {
	s.found(e.Agent.ID)
	s.Unreachable = put(s.Unreachable, e.Agent, compareUnreachable)
}

func (e AgentGone) String() string { return "agent " + e.Agent.String() }
func (e AgentGone) apply(s *Snapshot) {
	s.found(e.Agent.ID)
	s.Gone = put(s.Gone, e.Agent, compareGone)
}

func (e AgentForgotten) String() string { return fmt.Sprintf("agent %s forgotten", e.Agent) }
func (e AgentForgotten) apply(s *Snapshot) {
	s.found(e.Agent)
	s.Gone = drop(s.Gone, GoneRow{ID: e.Agent}, compareGone)
}

func (e FrameworkAdded) String() string { return "framework " + e.Framework.String() + " added" }
func (e FrameworkAdded) apply(s *Snapshot) {
	s.Frameworks = put(s.Frameworks, e.Framework, compareFrameworks)
}

func (e FrameworkUpdated) String() string { return "framework " + e.Framework.String() + " updated" }
func (e FrameworkUpdated) apply(s *Snapshot) {
	s.Frameworks = put(s.Frameworks, e.Framework, compareFrameworks)
}

func (e FrameworkRemoved) String() string {
	return fmt.Sprintf("framework %s removed: %s", e.Framework, e.Why)
}
func (e FrameworkRemoved) apply(s *Snapshot) {
	s.Frameworks = drop(s.Frameworks, FrameworkReport{Info: msg.FrameworkInfo{ID: e.Framework}}, compareFrameworks)
}

func (e ExecutorAdded) String() string { return "executor " + e.Executor.String() + " added" }
func (e ExecutorAdded) apply(s *Snapshot) {
	s.Executors = put(s.Executors, e.Executor, compareExecutors)
}

func (e ExecutorRemoved) String() string {
	return fmt.Sprintf("executor %s of %s on %s removed", e.Executor.Executor, e.Executor.Framework, e.Executor.Agent)
}
func (e ExecutorRemoved) apply(s *Snapshot) {
	row := ExecutorReport{Agent: e.Executor.Agent, Info: msg.ExecutorInfo{ID: e.Executor.Executor, Framework: e.Executor.Framework}}
	s.Executors = drop(s.Executors, row, compareExecutors)
}

func (e TaskAdded) String() string    { return "task " + e.Task.String() + " added" }
func (e TaskAdded) apply(s *Snapshot) { s.Tasks = put(s.Tasks, *e.Task, compareTasks) }

func (e TaskUpdated) String() string    { return "task " + e.Task.String() + " updated" }
func (e TaskUpdated) apply(s *Snapshot) { s.Tasks = put(s.Tasks, *e.Task, compareTasks) }

func (e TaskRemoved) String() string    { return "task " + e.Task.String() + " removed" }
func (e TaskRemoved) apply(s *Snapshot) { s.Tasks = drop(s.Tasks, *e.Task, compareTasks) }

func (e LeftoverChanged) String() string {
	return fmt.Sprintf("leftover %s of %s on %s%s", cmp.Or(string(e.Task.ID), string(e.Task.Executor)), e.Task.Framework, e.Task.Agent,
		notes(note{e.Gone, "gone"}))
}
func (LeftoverChanged) apply(*Snapshot) {}

func (e TaskRefused) String() string {
	return fmt.Sprintf("task %s of %s refused: %s %s: %s", e.Status.Task, e.Framework, e.Status.State, e.Status.Reason, e.Status.Message)
}
func (TaskRefused) apply(*Snapshot) {} // it was not in the snapshot

func (e OfferMade) String() string {
	return fmt.Sprintf("offer %s made to %s for %s: %s on %s", e.Offer.ID, e.Offer.Framework, e.Offer.Role, e.Offer.Resources, e.Offer.Agent)
}
func (e OfferMade) apply(s *Snapshot) { s.Offers = put(s.Offers, e.Offer, compareOffers) }

func (e OfferEnded) String() string {
	if e.How == OfferRescinded {
		return fmt.Sprintf("offer %s to %s rescinded: %s", e.Offer, e.Framework, rescindWord(e.Why))
	}
	return fmt.Sprintf("offer %s to %s %s", e.Offer, e.Framework, e.How)
}
func (e OfferEnded) apply(s *Snapshot) {
	s.Offers = drop(s.Offers, msg.Offer{ID: e.Offer}, compareOffers)
}

func rescindWord(r offer.RescindReason) string {
	switch r {
	case offer.RescindTimeout:
		return "not answered in time"
	case offer.RescindAgent:
		return "the agent left or changed"
	case offer.RescindQuota:
		return "quota changed"
	case offer.RescindWeights:
		return "weights changed"
	case offer.RescindOperator:
		return "an operator needed the resources"
	case offer.RescindRole:
		return "the framework gave up the role"
	case offer.RescindVolume:
		return "a volume in it is to be destroyed"
	case offer.RescindTrial:
		return "it was a trial, and another framework has work"
	}
	return fmt.Sprintf("reason %d", r)
}

func (e OperationAdded) String() string { return "operation " + e.Operation.String() }
func (e OperationAdded) apply(s *Snapshot) {
	s.Operations = put(s.Operations, e.Operation, compareOperations)
}

func (e OperationUpdated) String() string { return "operation " + e.Operation.String() }
func (e OperationUpdated) apply(s *Snapshot) {
	s.Operations = put(s.Operations, e.Operation, compareOperations)
}

func (e OperationRemoved) String() string { return "operation " + e.Operation.String() + ", over" }
func (e OperationRemoved) apply(s *Snapshot) {
	s.Operations = drop(s.Operations, e.Operation, compareOperations)
}

func (e OperationRefused) String() string {
	return fmt.Sprintf("operation of %s on %s refused: %s: %s", who(e.Framework), e.Agent, opText(e.Op), e.Why)
}
func (OperationRefused) apply(*Snapshot) {} // it was not in the snapshot

// String returns one line of text.
func (e CallDropped) String() string { return fmt.Sprintf("call of %s dropped: %s", e.From, e.Why) }
func (CallDropped) apply(*Snapshot)  {}

func (e InverseOfferMade) String() string {
	return fmt.Sprintf("inverse offer %s made to %s: to leave %s", e.Offer.ID, e.Offer.Framework, e.Offer.Agent)
}
func (e InverseOfferMade) apply(s *Snapshot) {
	s.InverseOffers = put(s.InverseOffers, e.Offer, compareAsks)
}

func (e InverseOfferEnded) String() string {
	return fmt.Sprintf("inverse offer %s to %s %s", e.Offer, e.Framework, e.How)
}
func (e InverseOfferEnded) apply(s *Snapshot) {
	s.InverseOffers = drop(s.InverseOffers, msg.InverseOffer{ID: e.Offer}, compareAsks)
}

func (e MachineUpdated) String() string { return "machine " + e.Machine.String() }
func (e MachineUpdated) apply(s *Snapshot) {
	s.Machines = put(s.Machines, e.Machine, compareMachines)
	if e.Machine.Mode == registry.Up {
		s.Machines = drop(s.Machines, e.Machine, compareMachines)
	}
}

func (e ScheduleChanged) String() string {
	return fmt.Sprintf("maintenance schedule of %d windows", len(e.Windows))
}
func (e ScheduleChanged) apply(s *Snapshot) { s.Schedule = e.Windows }

func (e WeightsChanged) String() string { return fmt.Sprintf("weights set: %v", e.Weights) }
func (e WeightsChanged) apply(s *Snapshot) {
	for _, w := range e.Weights {
		s.Weights = put(s.Weights, w, compareWeights)
		if w.Weight == 1 {
			s.Weights = drop(s.Weights, w, compareWeights)
		}
	}
}

func (e QuotaChanged) String() string { return fmt.Sprintf("quota set for %d roles", len(e.Configs)) }
func (e QuotaChanged) apply(s *Snapshot) {
	for _, q := range e.Configs {
		s.Quota = put(s.Quota, q, compareQuota)
		if q.IsDefault() {
			s.Quota = drop(s.Quota, q, compareQuota)
		}
	}
}

func who(f offer.FrameworkID) string {
	if f == "" {
		return "an operator"
	}
	return string(f)
}
