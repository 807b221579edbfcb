package master

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// startPings sends a ping and resets the count (docs/failures.md §5).
func (m *Machine) startPings(a *agent) {
	a.missed = -1
	m.pingAgent(a)
}

// pingAgent runs every PingTimeout and counts pings without an answer. It continues while the agent is disconnected, so a dead
// agent becomes unreachable after MaxPings, even before ReregisterTimeout. If this master was late itself, it counts only one ping,
// so that its own delay loses no agent.
func (m *Machine) pingAgent(a *agent) {
	a.missed++
	if a.missed >= m.cfg.MaxPings {
		m.queueRemoval(a.info.ID)
		if m.moving[a.info.ID] || m.agents[a.info.ID] != a {
			return // it was removed at once
		}
	}
	m.toAgent(a, msg.Ping{Connected: a.link != nil})
	m.ringAfter(&a.ping, m.cfg.PingTimeout)
}

// pong resets the count, and notes the health. The time of the next ping stays the same.
func (m *Machine) pong(a *agent, b msg.Pong) error {
	a.missed = -1
	m.setHealth(a, b.Health)
	return nil
}

// Rate allows N events in each Per, evenly spread. The zero value means no limit.
type Rate struct {
	N   int
	Per time.Duration
}

// String returns the rate as count/duration, such as "1/10s", or "" for no limit.
func (r Rate) String() string {
	if r == (Rate{}) {
		return ""
	}
	return fmt.Sprintf("%d/%s", r.N, r.Per)
}

func (r Rate) check() error {
	if r != (Rate{}) && (r.N <= 0 || r.Per <= 0 || r.every() <= 0) {
		return fmt.Errorf("%w: AgentRemovalRate is %d in %v; give two positive numbers, or none", ErrConfig, r.N, r.Per)
	}
	return nil
}

// every returns the time between two events.
func (r Rate) every() time.Duration { return r.Per / time.Duration(r.N) }

// removals limits how fast agents are removed that do not answer (docs/failures.md §5). If many are missing at once, the cause may
// be the network, and operators need time to notice it.
type removals struct {
	queue  []offer.AgentID // missing agents, in the order they were found
	queued map[offer.AgentID]bool
	next   offer.Time // when the next one may be removed
	alarm  alarm      // set while agents wait

	// Counts for metrics.
	scheduled, completed uint64
	inherited            uint64 // completed removals of agents that never returned after a failover
}

// queueRemoval removes an agent when its turn comes, unless the agent answers before.
func (m *Machine) queueRemoval(id offer.AgentID) {
	if r := &m.removals; !r.queued[id] {
		r.queued[id] = true
		r.queue = append(r.queue, id)
		r.scheduled++
	}
	m.runRemovals()
}

// runRemovals removes as many agents as the rate allows now.
func (m *Machine) runRemovals() {
	r := &m.removals
	for len(r.queue) > 0 && m.phase == phaseLeading {
		if m.cfg.AgentRemovalRate != (Rate{}) && m.now < r.next {
			if !r.alarm.isSet() {
				m.alarms.set(&r.alarm, r.next)
			}
			return
		}
		id := r.queue[0]
		r.queue = r.queue[1:]
		delete(r.queued, id)
		if !m.removeMissing(id) {
			continue
		}
		r.completed++
		if m.cfg.AgentRemovalRate != (Rate{}) {
			r.next = m.now.Add(m.cfg.AgentRemovalRate.every())
		}
	}
	r.queue = nil
}

// removeMissing removes an agent if it is still missing, and reports whether it did.
func (m *Machine) removeMissing(id offer.AgentID) bool {
	if a := m.agents[id]; a != nil {
		if a.missed < m.cfg.MaxPings {
			return false
		}
		m.markUnreachable(a, &a.ping, fmt.Sprintf("%d pings went unanswered", a.missed))
		return true
	}
	_, missing := m.recovered[id]
	switch {
	case !missing:
		return false
	case m.moving[id]: // being registered, or being changed by an operator
		m.awaitRecovered()
		return false
	}
	m.markRecoveredUnreachable(id)
	m.removals.inherited++
	return true
}
