package master

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// membershipManager deactivates, drains and removes agents. The registry stores each change first. It keeps the lists of unreachable and gone
// agents in the books, and owns their garbage collection.
type membershipManager struct {
	*bookkeeper
	alarms     *alarms
	registrar  *registrar
	calls      *callQueue
	tasks      *taskManager
	leftovers  *leftoverManager
	operations *operationManager

	gc              alarm  // forgets old unreachable and gone agents
	timeoutIsRaised bool   // the program has stated a long ReregisterTimeout
	losses          uint64 // for metrics
}

// move moves an agent id from one list to another, after the registry has stored this. Until then, other changes of the agent are
// refused with ErrBusy (docs/failures.md §5).
func (m *membershipManager) move(id offer.AgentID, ops []registry.Op, then func()) {
	m.moving[id] = true
	m.registrar.durably(ops, func() {
		delete(m.moving, id)
		then()
		if a := m.agents[id]; a != nil { // changes that had to wait
			m.noteMaybeDrained(a)
			m.shutIfDown(a)
		}
	})
}

// unregisterAgent removes an agent that stops cleanly.
func (m *membershipManager) unregisterAgent(a *agent, b msg.UnregisterAgent) error {
	if b.Agent != a.info.ID {
		return fmt.Errorf("%w: agent %s says goodbye as %q", ErrInvalid, a.info.ID, b.Agent)
	}
	return m.removeAgent(a, "it said goodbye")
}

// disconnectAgent handles the end of an agent's link (docs/failures.md §5). Its resources are no longer offered. Tasks of
// frameworks without checkpoints are lost at once, because they would not survive a restart of the agent. If this master's
// own pause has ended the link, they stay: the agent's next report tells whether they still run.
func (m *membershipManager) disconnectAgent(a *agent) {
	patience := m.patience(a)
	a.excuseTasks()

	a.link, a.health = nil, msg.AgentHealth{}
	m.noteFault(m.alloc.SetAgentActive(m.now, a.info.ID, false))
	m.alarms.ringAfter(&a.reregister, patience)
	m.agentChanged(a)
	m.inviteCopies(a)
	for _, p := range a.pending {
		m.calls.answerWaiting(p, "its connection ended first, so it may have stored the change or not; read the agent's resources when it is back")
	}
	if m.now < m.pause.linksUntil {
		a.noCrash = true
		return
	}
	for _, t := range a.sortedTasks() {
		if f := m.frameworks[t.Framework]; !f.info.Checkpoint {
			row, held := t.leftoverRow(t.State), t.holds()
			m.tasks.loseTask(t, msg.TaskLost, msg.ReasonAgentDisconnected, "the link to its agent broke, and it is not checkpointed")
			if held { // only the link may have failed
				m.leftovers.addLeftover(a, f.info, row)
			}
		}
	}
	for _, e := range a.sortedExecutors() {
		if f := m.frameworks[e.Info.Framework]; !f.info.Checkpoint {
			m.tasks.dropExecutor(a, e)
			m.leftovers.addLeftover(a, f.info, e.leftoverRow())
		}
	}
}

// markUnreachable makes a registered agent unreachable (docs/failures.md §5). The registry stores this first. If another change of
// the agent is pending, the alarm rings again later.
func (m *membershipManager) markUnreachable(a *agent, found *alarm, why string) {
	if m.moving[a.info.ID] {
		m.alarms.ringAfter(found, m.cfg.PingTimeout)
		return
	}
	m.alarms.Stop(&a.ping)
	m.alarms.Stop(&a.reregister)
	a.noCrash = false // a pause of the master does not explain so long an absence
	a.excuseTasks()
	lost := m.newUnreachable(a.record())
	m.move(lost.id, m.unreachableOps(lost), func() {
		for _, t := range a.sortedTasks() {
			lost.tasks = append(lost.tasks, t.agentKey())
			m.tasks.parkTask(t, lost.since)
		}
		m.operations.dropOperations(a, msg.OperationUnreachable, "its agent is out of contact")
		m.dropAgent(a, "unreachable: "+why)
		m.addUnreachable(lost)
	})
}

// removeAgent removes an agent permanently.
func (m *membershipManager) removeAgent(a *agent, why string) error {
	if err := m.busy(a.info.ID); err != nil {
		return err
	}
	a.noCrash = true
	m.move(a.info.ID, []registry.Op{registry.Delete(registry.AgentKey(a.info.ID))}, func() { m.endAgent(a, why) })
	return nil
}

// endAgent ends the tasks of a removed agent: they are lost.
func (m *membershipManager) endAgent(a *agent, why string) {
	a.excuseTasks()
	for _, t := range a.sortedTasks() {
		m.tasks.loseTask(t, msg.TaskLost, msg.ReasonAgentRemoved, why)
	}
	m.operations.dropOperations(a, msg.OperationGoneByOperator, why)
	m.dropAgent(a, why)
	m.tasks.forgetDeferred()
}

// dropAgent removes an agent without tasks from the books, closes its link and tells every framework.
func (m *membershipManager) dropAgent(a *agent, why string) {
	for _, e := range a.sortedExecutors() {
		m.tasks.dropExecutor(a, e)
	}
	m.leftovers.dropLeftovers(a)
	m.noteFault(m.alloc.RemoveAgent(m.now, a.info.ID))
	m.alloc.GiveUp(m.now, 1) // the hold after a failover does not wait for it any more
	m.alarms.Stop(&a.ping)
	m.alarms.Stop(&a.reregister)
	m.uncountAgent(a)
	m.unlistAgent(a)
	m.losses++
	m.out.emit(AgentRemoved{Agent: a.info.ID, Why: why})
	m.failAgent(a.info.ID)
	if a.link != nil {
		m.out.hangUp(a.link)
		a.link = nil
	}
	m.inviteCopies(a)
}

// failAgent tells every framework that an agent was lost.
func (m *membershipManager) failAgent(id offer.AgentID) {
	for _, f := range m.sortedFrameworks() {
		m.out.toFramework(f, msg.Failure{Agent: id})
	}
}

// markGone marks an agent gone, even if it is not registered (docs/failures.md §5). Repeating this changes nothing.
func (m *membershipManager) markGone(id offer.AgentID) (waits bool, err error) {
	if err := m.busy(id); err != nil {
		return false, err
	}
	switch m.whereIs(id) {
	case agentGone:
		return false, nil
	case agentUnknown:
		return false, fmt.Errorf("%w: %q", ErrNoAgent, id)
	}
	ops, then := m.goneChange(id)
	m.move(id, ops, m.calls.inTurn(then))
	return true, nil
}

// goneChange returns the change that marks an agent gone: the operations for the registry, and a function to call when they are
// durable.
func (m *membershipManager) goneChange(id offer.AgentID) (ops []registry.Op, then func()) {
	end := func() { m.endUnreachableAgent(id) }
	switch m.whereIs(id) {
	case agentRegistered:
		a := m.agents[id]
		a.noCrash = true
		m.alarms.Stop(&a.ping)
		m.alarms.Stop(&a.reregister)
		end = func() { m.endGoneAgent(a) }
	case agentRecovered: // its tasks are unknown
		end = func() { delete(m.recovered, id); m.alloc.GiveUp(m.now, 1); m.failAgent(id) }
	}
	since := m.now
	return m.goneOps(id, since), func() {
		end()
		m.addGone(id, since)
	}
}

const goneText = "an operator gave its agent up"

// goneReason returns the reason in the last status of tasks on a gone agent. Frameworks that do not know the state for this case
// are only told that the agent was removed (docs/failures.md §5).
func goneReason(f *framework) msg.Reason {
	if f.info.Capabilities.PartitionAware {
		return msg.ReasonAgentRemovedByOperator
	}
	return msg.ReasonAgentRemoved
}

// endGoneAgent removes a registered agent that was marked gone.
func (m *membershipManager) endGoneAgent(a *agent) {
	for _, t := range a.sortedTasks() {
		f := m.frameworks[t.Framework]
		m.tasks.loseTask(t, msg.TaskGoneByOperator.For(f.info.Capabilities), goneReason(f), goneText)
	}
	m.operations.dropOperations(a, msg.OperationGoneByOperator, goneText)
	m.out.toAgent(a, msg.ShutdownAgent{Message: goneText})
	m.dropAgent(a, goneText)
}

// endUnreachableAgent removes an unreachable agent that was marked gone, with its parked tasks.
func (m *membershipManager) endUnreachableAgent(id offer.AgentID) {
	was := m.absentAgent(id)
	parked := slices.SortedFunc(slices.Values(was.tasks), taskKey.compare)
	m.unreachable.remove(id)
	m.tasks.endParked(id, parked, func(f *framework, t *task) {
		status := m.masterStatus(t, msg.TaskGoneByOperator.For(f.info.Capabilities), goneReason(f), goneText)
		status.UnreachableTime = was.since

		if t.wasLiveWhenLost() {
			row := t.edit()
			row.State, row.Forwarded = status.State, status
		}
		if t.wasLiveWhenLost() || t.isEndUnheard() {
			m.out.toFramework(f, msg.Update{Status: status})
		}
	})
	m.failAgent(id)
}

// cutOff closes a link. If it belongs to a registered agent, that agent is disconnected.
func (m *membershipManager) cutOff(l *link) {
	a := l.agent
	m.out.hangUp(l)
	if a != nil {
		m.disconnectAgent(a)
	}
}

// shutIfDown removes an agent whose machine is down. Its resources are not offered while the registry stores the removal. If
// another change of the agent is pending, the removal follows after it.
func (m *membershipManager) shutIfDown(a *agent) {
	if !m.schedule.isDown(a.info) {
		return
	}
	m.setActive(a)
	if m.moving[a.info.ID] {
		return
	}
	m.out.toAgent(a, msg.ShutdownAgent{Message: downText})
	m.noteFault(m.removeAgent(a, downText))
}
