package master

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// failureDetector decides when an agent is unreachable. It pings agents, and owns the queue of removals and the wait for recovered agents.
type failureDetector struct {
	*bookkeeper
	alarms     *alarms
	membership *membershipManager
	resign     func(why error) // Machine.resign

	expected int   // number of agents in the registry when this master began to lead
	sweep    alarm // ends the wait for recovered agents
	removals removals
}

// startPings sends a ping and resets the count (docs/failures.md §5).
func (d *failureDetector) startPings(a *agent) {
	a.missed = -1
	d.pingAgent(a)
}

// pingAgent runs every PingTimeout and counts pings without an answer. It continues while the agent is disconnected, so a dead
// agent becomes unreachable after MaxPings, even before ReregisterTimeout. If this master was late itself, it counts only one ping,
// so that its own delay loses no agent.
func (d *failureDetector) pingAgent(a *agent) {
	a.missed++
	if a.missed >= d.cfg.MaxPings {
		d.queueRemoval(a.info.ID)
		if d.moving[a.info.ID] || d.agents[a.info.ID] != a {
			return // it was removed at once
		}
	}
	d.out.toAgent(a, msg.Ping{Connected: a.link != nil})
	d.alarms.ringAfter(&a.ping, d.cfg.PingTimeout)
}

// pong resets the count, and notes the health. The time of the next ping stays the same.
func (d *failureDetector) pong(a *agent, b msg.Pong) error {
	a.missed = -1
	d.membership.setHealth(a, b.Health)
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
func (d *failureDetector) queueRemoval(id offer.AgentID) {
	if r := &d.removals; !r.queued[id] {
		r.queued[id] = true
		r.queue = append(r.queue, id)
		r.scheduled++
	}
	d.runRemovals()
}

// runRemovals removes as many agents as the rate allows now.
func (d *failureDetector) runRemovals() {
	r := &d.removals
	for len(r.queue) > 0 && d.phase == phaseLeading {
		if d.cfg.AgentRemovalRate != (Rate{}) && d.now < r.next {
			if !r.alarm.IsSet() {
				d.alarms.Set(&r.alarm, r.next)
			}
			return
		}
		id := r.queue[0]
		r.queue = r.queue[1:]
		delete(r.queued, id)
		if !d.removeMissing(id) {
			continue
		}
		r.completed++
		if d.cfg.AgentRemovalRate != (Rate{}) {
			r.next = d.now.Add(d.cfg.AgentRemovalRate.every())
		}
	}
	r.queue = nil
}

// removeMissing removes an agent if it is still missing, and reports whether it did.
func (d *failureDetector) removeMissing(id offer.AgentID) bool {
	if a := d.agents[id]; a != nil {
		if a.missed < d.cfg.MaxPings {
			return false
		}
		d.membership.markUnreachable(a, &a.ping, fmt.Sprintf("%d pings went unanswered", a.missed))
		return true
	}
	_, missing := d.recovered[id]
	switch {
	case !missing:
		return false
	case d.moving[id]: // being registered, or being changed by an operator
		d.awaitRecovered()
		return false
	}
	d.membership.markRecoveredUnreachable(id)
	d.removals.inherited++
	return true
}

// expect notes how many agents the registry has when this master begins to lead.
func (d *failureDetector) expect(agents int) { d.expected = agents }

// awaitRecovered sets the alarm for agents that do not return within ReregisterTimeout, unless it is set already.
func (d *failureDetector) awaitRecovered() {
	if !d.sweep.IsSet() {
		d.alarms.ringAfter(&d.sweep, d.cfg.ReregisterTimeout)
	}
}

// sweepRecovered runs ReregisterTimeout after the election. Agents that have not returned are unreachable (docs/failures.md §5).
// If more are missing than RecoveryRemovalLimit allows, the cause is probably another problem, and this master resigns.
func (d *failureDetector) sweepRecovered() {
	var missing []offer.AgentID
	for _, a := range d.sortedRecovered() {
		if !d.moving[a.Info.ID] {
			missing = append(missing, a.Info.ID)
		}
	}
	if limit := d.cfg.removalLimit(); len(missing)*100 > limit*max(d.expected, len(missing)) {
		d.resign(fmt.Errorf("%d of %d recovered agents did not come back, more than %d%%; see Config.RecoveryRemovalLimit", len(missing), d.expected, limit))
		return
	}
	for _, id := range missing {
		d.queueRemoval(id)
	}
	if len(missing) < len(d.recovered) { // some are being registered or removed: check again later
		d.awaitRecovered()
	}
}

func (d *failureDetector) resumeAfter(pause time.Duration) {
	d.alarms.postpone(&d.sweep, pause)
	d.alarms.postpone(&d.removals.alarm, pause)
}

func (d *failureDetector) removalMetrics(out *figures) {
	r := &d.removals
	for _, name := range []string{"master/slave_unreachable_", "master/slave_shutdowns_"} {
		out.add(name+"scheduled", float64(r.scheduled))
		out.add(name+"completed", float64(r.completed))
		out.add(name+"canceled", float64(r.scheduled-r.completed)-float64(len(r.queue)))
	}
	out.add("master/recovery_slave_removals", float64(r.inherited))
}
