package agent

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// registrationManager finds the master, and registers with it (docs/failures.md §5). It owns the leader's name, the dials and the backoff.
//
// The alarm retry has the next attempt: without a link to dial, with a link to register. When the agent is registered, retry is off, and the
// alarm silence rings if no ping arrives in time.
type registrationManager struct {
	*bookkeeper
	leftovers  *leftoverManager
	tasks      *taskManager
	operations *operationManager
	intake     *intakeManager

	leader   msg.Node
	dialing  bool
	dials    map[msg.Node]int      // pending dials, including those to former leaders
	report   []msg.ReregisterAgent // parts of the registration that are still to be sent
	outdated bool                  // the attributes have changed since the agent asked for admission
	tries    int                   // since the last success: each doubles the limit of the next delay
	waits    uint64                // counter for random delays
	retry    *alarm
	silence  *alarm
	patience time.Duration // time without a ping after which the agent looks for the master again
	deadline offer.Time    // until then a master may wait for the agent, and keep its tasks
}

// follow switches to another leader, or with "" waits for one. Executors keep running.
func (m *registrationManager) follow(leader msg.Node) {
	if leader == m.leader {
		return
	}
	m.unlink("the leader changed")
	m.leader, m.tries = leader, 0
	m.dial()
}

// unlink closes the master's link.
func (m *registrationManager) unlink(why string) {
	if m.master.link != 0 {
		m.out.closeLink(m.master.link)
	}
	m.lost(why)
}

// startOver closes the master's link, and dials again soon.
func (m *registrationManager) startOver(why string) {
	m.unlink(why)
	m.tries = 0
	m.later()
}

// hurry notes that a master may still wait for the former run of this agent.
func (m *registrationManager) hurry() { m.deadline = m.now.Add(reregisterTimeout) }

// lost forgets the master's link, and holds back updates until the next registration.
func (m *registrationManager) lost(why string) {
	m.unregistered(why)
	m.master.link, m.dialing, m.master.asked, m.master.served = 0, false, false, false
	m.master.exits, m.report = nil, nil
	m.intake.forgetPutOff()
	m.leftovers.forgetReleases()
	m.master.cache = frameworkCache{}
	m.alarms.Stop(m.retry)
}

func (m *registrationManager) unregistered(why string) {
	if !m.master.registered {
		return
	}
	m.master.registered = false
	m.deadline = m.now.Add(max(m.patience, reregisterTimeout))
	m.alarms.Stop(m.silence)
	m.tasks.pauseUpdates()
	m.operations.pauseOutcomes()
	m.out.emit(Event{Kind: EventDisconnected, Text: why})
}

func (m *registrationManager) dial() {
	if m.leader == "" || m.gone || m.recovering {
		return
	}
	m.dialing = true
	m.dials[m.leader]++
	m.out.dial(m.leader)
}

// dialSucceeded takes a link that answers a dial. It returns false for any other link.
func (m *registrationManager) dialSucceeded(l msg.LinkUp) bool {
	if !m.dialed(l.Peer) {
		return false
	}
	if !m.dialing || l.Peer != m.leader {
		m.out.closeLink(l.Link) // too late: another master leads now
		return true
	}
	m.dialing, m.master.link = false, l.Link
	m.tries = min(m.tries, triesAfterContact)
	m.later()
	return true
}

// dialFailed schedules a retry, unless another dial to the leader is pending.
func (m *registrationManager) dialFailed(n msg.Node) {
	if m.dialed(n) && m.dialing && n == m.leader && m.dials[n] == 0 {
		m.dialing = false
		m.later()
	}
}

// dialed handles the answer to a dial, and reports whether the dial was pending.
func (m *registrationManager) dialed(n msg.Node) bool {
	if m.dials[n] == 0 {
		return false
	}
	if m.dials[n]--; m.dials[n] == 0 {
		delete(m.dials, n)
	}
	return true
}

// maxUrgentDelay is the longest delay while the master still waits for the agent. After contact is back there are two delays, one before
// the dial and one before the registration. They take 8 s at most together, and spread the load if many agents return at once.
const maxUrgentDelay = 4 * time.Second

// triesAfterContact is where back-off continues once the master is reachable: at 4 s by default.
const triesAfterContact = 2

// triesInOutage is where back-off stays while no master can be reached: at 16 s by default. So a long outage does not delay the return.
const triesInOutage = 4

// later schedules the next attempt after a random delay, whose limit doubles up to the cap. An agent whose tasks can still be saved
// uses shorter delays, but not to repeat a registration that the master has already received.
func (m *registrationManager) later() {
	limit := m.cfg.Timeouts.RegistrationBackoff
	top := m.cfg.Timeouts.RegistrationBackoffCap
	if m.now < m.deadline && !m.master.asked {
		top = min(top, maxUrgentDelay)
	}
	if m.master.link == 0 {
		m.tries = min(m.tries, triesInOutage)
	}
	for i := 0; i < m.tries && limit < top; i++ {
		limit = msg.Times(limit, 2)
	}
	m.tries++
	m.waits++
	wait := msg.DeriveWait(m.cfg.Entropy, "registration", m.waits, min(limit, top))
	m.alarms.ringAfter(m.retry, max(wait, time.Millisecond))
}

// The parts of a long report are sent one after the other, with pauses. So they fill neither the link nor the memory of a master to
// which many agents return at once. The master needs time to read them all, so the agent waits longer before it asks again.
const (
	partInterval = 250 * time.Millisecond
	reportWait   = 15 * time.Second
)

// seek makes the next attempt: it dials, or on a link it registers.
func (m *registrationManager) seek() {
	switch {
	case m.master.link == 0:
		m.dial()
	case len(m.report) > 0:
		m.sendPart()
	default:
		m.register()
		if len(m.report) == 0 {
			m.later()
		}
	}
}

// sendPart sends the next part of the agent's report, which usually has only one.
func (m *registrationManager) sendPart() {
	m.out.send(m.master.link, m.report[0])
	m.report = m.report[1:]
	wait := partInterval
	if len(m.report) == 0 {
		wait = reportWait
	}
	m.alarms.ringAfter(m.retry, wait)
}

// pingsStopped looks for the master again because its pings stopped.
func (m *registrationManager) pingsStopped() {
	m.unlink("no ping came for " + m.patience.String())
	m.later()
}

// register asks for admission. An agent with an id also reports everything that it runs (docs/failures.md §5).
func (m *registrationManager) register() {
	m.master.asked, m.master.exits = true, nil
	m.master.told, m.master.opsAsked = m.total, m.opsIn
	if m.id == "" {
		var left msg.ReregisterAgent
		m.leftovers.addLeftovers(&left)
		m.out.send(m.master.link, msg.RegisterAgent{Info: m.agentInfo(), Total: m.total, Capabilities: capabilities(), Health: m.health(),
			LeftFrameworks: left.LeftFrameworks, LeftExecutors: left.LeftExecutors, LeftTasks: left.LeftTasks, Session: m.session()})
		return
	}
	report := msg.ReregisterAgent{
		Info:       m.agentInfo(),
		Total:      m.total,
		Frameworks: m.frameworkReports(),
		Executors:  m.executorReports(),
		Tasks:      m.taskReports(),
		Operations: m.operations.operationReports(), Capabilities: capabilities(),
		Health:  m.healthAtReturn(),
		Session: m.session(),
	}
	m.leftovers.addLeftovers(&report)
	dropLargeData(report.Tasks)
	dropManyTenants(report.Frameworks)
	m.tasks.addAges(report.Tasks)
	m.tasks.addAges(report.LeftTasks)
	m.report = report.Parts()
	m.sendPart()
}

// session distinguishes this process from others with the same checkpoint.
func (m *registrationManager) session() msg.UUID { return msg.DeriveUUID(m.cfg.Entropy, "session", 0) }

// dropLargeData removes large inputs and results from a report. No master reads them. On a slow line they would delay the answer, and
// each repetition of the report would delay it more.
func dropLargeData(tasks []msg.TaskReport) {
	const large = 1 << 10
	for i := range tasks {
		if t := &tasks[i]; len(t.Info.Data)+len(t.Forwarded.Data) > large {
			t.Info.Data, t.Forwarded.Data = nil, nil
		}
	}
}

// complete ends a registration, and sends what has waited for it.
func (m *registrationManager) complete(patience time.Duration, again bool) {
	m.master.registered, m.master.served, m.tries = true, true, 0
	m.patience = patience
	if patience <= 0 {
		m.patience = defaultPatience
	}
	m.alarms.Stop(m.retry)
	m.report = nil
	m.alarms.ringAfter(m.silence, m.patience)
	kind := EventRegistered
	if again {
		kind = EventReregistered
	}
	m.out.emit(Event{Kind: kind})
	m.tellTotal()
	for _, e := range m.master.exits {
		m.toMaster(e)
	}
	m.master.exits = nil
	m.tasks.resumeUpdates("")
	m.operations.resumeOutcomes("")
}

// defaultPatience is 5 pings of 15 seconds (docs/failures.md §5).
const defaultPatience = 75 * time.Second

// reregisterTimeout is the default time that a master waits for an agent that lost its link (docs/failures.md §5).
const reregisterTimeout = 10 * time.Minute

// pinged answers a ping. If the master considers the agent lost, the agent registers again (docs/failures.md §5).
func (m *registrationManager) pinged(p msg.Ping) {
	awaitsAdmission := m.master.asked && !m.master.registered
	if awaitsAdmission && !p.Connected { // another process was connected as this agent, and has left
		m.tries = 0
		m.seek()
		return
	}

	m.out.send(m.master.link, msg.Pong{Health: m.health()})
	if !m.master.registered {
		return
	}
	if p.Connected {
		m.alarms.ringAfter(m.silence, m.patience)
		return
	}
	m.unregistered("the master takes the agent for lost")
	m.later()
}

// heardMaster counts any message as a ping if one is overdue. On a slow line, the real one may wait behind other messages for so long
// that each side would give the other up.
func (m *registrationManager) heardMaster() {
	if m.master.registered && m.silence.At().Sub(m.now) < m.patience-m.patience/4 {
		m.pinged(msg.Ping{Connected: true})
	}
}
