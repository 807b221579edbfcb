package master

import (
	"errors"
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// admissionManager registers new and returning agents, and makes the books agree with their reports. It owns the pending registrations, and
// the counter for the ids of agents.
type admissionManager struct {
	*bookkeeper
	alarms        *alarms
	registrar     *registrar
	reports       reportValidator
	tasks         *taskManager
	leftovers     *leftoverManager
	operations    *operationManager
	subscriptions *subscriptionManager
	membership    *membershipManager
	detector      *failureDetector
	maintenance   *maintenanceManager
	standings     *standings
	deliverHeld   func(*link) // Machine.deliverHeld

	arriving                       map[msg.Node]bool // addresses with a pending commit that registers an agent there
	nextAgent                      uint64            // counter for ids
	registrations, reregistrations uint64            // for metrics
}

// registerAgent registers an agent that has no id yet (docs/failures.md §5).
func (m *admissionManager) registerAgent(l *link, b msg.RegisterAgent) (err error) {
	defer func() { m.tellIfTooLarge(l, err) }()

	if l.framework != nil {
		return fmt.Errorf("%w: link %d carries framework %s; register on a link of its own", ErrTaken, l.id, l.framework.info.ID)
	}
	if err := m.validator.validAgent(b.Info, b.Total); err != nil {
		return err
	}
	if b.Info.ID != "" {
		return fmt.Errorf("%w: RegisterAgent with id %q; an agent that has one sends ReregisterAgent", ErrInvalid, b.Info.ID)
	}
	if l.agent != nil { // a retry that crossed the answer
		m.out.toAgent(l.agent, msg.AgentRegistered{Agent: l.agent.info.ID, PingTimeout: m.pingPatience(), Lend: m.lend()})
		return nil
	}
	if m.schedule.isDown(b.Info) {
		return m.turnAway(l, downText)
	}
	if err := m.mayRegister(l, ""); err != nil {
		return err
	}

	l.session = b.Session
	counter := m.nextAgent
	b.Info.ID = m.newAgentID()
	if err := m.admit(l, b); err != nil {
		m.nextAgent = counter
		return err
	}
	return nil
}

// newAgentID returns ids that count from S0. It skips ids in use, because agents may have an id of another master.
func (m *admissionManager) newAgentID() offer.AgentID {
	for {
		id := offer.AgentID(fmt.Sprintf("%s-S%d", m.id, m.nextAgent))
		m.nextAgent++
		if m.whereIs(id) == agentUnknown && !m.moving[id] {
			return id
		}
	}
}

// admit registers a new agent. If another agent is registered at its address, the new one replaces it.
func (m *admissionManager) admit(l *link, b msg.RegisterAgent) error {
	id := b.Info.ID
	if err := m.mayArrive(l.peer, id); err != nil {
		return err
	}
	spec := agentSpec(b.Info, b.Total)
	spec.Inactive, spec.New = b.Health.Sick != "", true
	if err := m.roomForAgent(l, spec); err != nil {
		return err
	}
	ops, err := agentOps(registry.Agent{Info: b.Info})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	var left agentReport
	err = m.reports.readLeftovers(&left, msg.ReregisterAgent{Info: b.Info, LeftFrameworks: b.LeftFrameworks, LeftExecutors: b.LeftExecutors,
		LeftTasks: b.LeftTasks})
	if err != nil {
		return err
	}
	m.arrive(l, id, ops, func() {
		if m.alloc.AddAgent(m.now, spec) != nil { // another agent took the room meanwhile
			m.registrar.durably([]registry.Op{registry.Delete(registry.AgentKey(id))}, nil)
			return
		}
		a := &agent{info: b.Info, total: b.Total, capabilities: b.Capabilities, health: cutHealth(b.Health)}
		m.addAgent(l, a)
		m.out.toAgent(a, msg.AgentRegistered{Agent: id, PingTimeout: m.pingPatience(), Lend: m.lend()})
		m.leftovers.adoptLeftovers(a, &left)
		m.detector.startPings(a)
	})
	return nil
}

// agentSpec describes an agent to the allocator.
func agentSpec(i msg.AgentInfo, total resources) offer.AgentSpec {
	return offer.AgentSpec{
		ID: i.ID, Hostname: i.Hostname, Region: i.Domain.Region, Zone: i.Domain.Zone, Total: total, Attributes: i.Attributes,
	}
}

// roomForAgent returns an error if the agent cannot be added. It is called before the registry stores the agent.
func (m *admissionManager) roomForAgent(l *link, spec offer.AgentSpec) error {
	if n := len(m.agents) + len(m.arriving); n >= m.cfg.Bounds.Agents && m.nodes[l.peer] == nil {
		return fmt.Errorf("%w: %d agents are registered; raise Bounds.Agents", ErrFull, n)
	}
	if err := m.alloc.CheckAgent(spec); err != nil {
		return fmt.Errorf("agent %s at %q: %w", spec.ID, l.peer, err)
	}
	return nil
}

// addAgent adds an agent to the books. The allocator knows it already, and it has no tasks yet.
func (m *admissionManager) addAgent(l *link, a *agent) {
	a.node, a.base, a.registered = l.peer, a.total, m.now
	if a.returned == 0 {
		m.registrations++
	} else {
		m.reregistrations++
	}
	a.tasks, a.executors = map[taskKey]*task{}, map[executorKey]*executor{}
	a.ping.Ring = func() { m.detector.pingAgent(a) }
	a.reregister.Ring = func() { m.membership.markUnreachable(a, &a.reregister, "it did not come back in time") }
	m.listAgent(a)
	a.link, l.agent = l, a
	if a.drain != nil {
		a.drainSince = m.now
	}
	if m.schedule.machineOf(a.info) != nil {
		m.setWindow(a)
	}
	m.countAgent(a)
	m.out.emit(AgentAdded{a.report()})
	m.maintenance.warnOfMissed(m.schedule.names, a)
}

// mayRegister asks Config.Authorize about an agent. If the agent is refused, it is told why. It then tries again, because the rules
// may change.
func (m *admissionManager) mayRegister(l *link, id offer.AgentID) error {
	err := m.allow(Request{Action: RegisterAgent, Principal: l.principal, Agent: id})
	if err != nil {
		m.out.send(l.id, msg.Error{Message: err.Error()})
	}
	return err
}

// tellIfTooLarge tells an agent that it exceeds a bound, so that its own log has the cause. It then tries again, because others may leave.
func (m *admissionManager) tellIfTooLarge(l *link, refusal error) {
	switch {
	case errors.Is(refusal, offer.ErrClusterTotal):
		m.out.send(l.id, msg.Error{Message: refusal.Error() + "; state less of it, on this agent or on others"})
	case errors.Is(refusal, ErrBound), errors.Is(refusal, offer.ErrTooMany):
		m.out.send(l.id, msg.Error{Message: refusal.Error()})
	}
}

// turnAway tells an agent to shut down, and closes its link.
func (m *admissionManager) turnAway(l *link, why string) error {
	m.out.send(l.id, msg.ShutdownAgent{Message: why})
	m.membership.cutOff(l)
	return nil
}

// pingPatience returns how long an agent waits for a ping before it looks for another master.
func (m *admissionManager) pingPatience() time.Duration {
	return msg.Times(m.cfg.PingTimeout, m.cfg.MaxPings)
}

// arrive registers an agent on a link, after the registry has stored this. Until then, messages on the link and its end are kept
// back, because they are for the registered agent. Each address can have one arrival at a time. Another agent that is registered at
// this address is removed.
func (m *admissionManager) arrive(l *link, id offer.AgentID, ops []registry.Op, then func()) {
	l.waiting = true
	m.arriving[l.peer] = true
	old := m.nodes[l.peer]
	if old != nil && old.info.ID == id {
		old = nil // it is the agent itself
	}
	if old != nil {
		m.moving[old.info.ID] = true
		ops = append(ops, registry.Delete(registry.AgentKey(old.info.ID)))
	}
	m.membership.move(id, ops, func() {
		delete(m.arriving, l.peer)
		l.waiting = false
		if old != nil {
			delete(m.moving, old.info.ID)
			m.membership.endAgent(old, "another agent registered at its address")
		}
		then()
		m.deliverHeld(l)
	})
}

// mayArrive returns ErrBusy if another change is pending: of the same agent id, at the same address, or of the agent that has to
// leave this address.
func (m *admissionManager) mayArrive(n msg.Node, id offer.AgentID) error {
	if m.arriving[n] {
		return fmt.Errorf("%w: of an agent at %q; try again", ErrBusy, n)
	}
	if old := m.nodes[n]; old != nil {
		if err := m.busy(old.info.ID); err != nil {
			return err
		}
	}
	return m.busy(id)
}
