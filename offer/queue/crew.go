package queue

import (
	"time"

	"github.com/proffer-go/proffer/offer"
)

// Under Config.Pull, a member needs a worker besides its room. A busy worker does not ask, so the asks alone do not tell
// what a job can wait for. This file estimates how many workers each agent has. Plans and stops count them like a resource.

// crew is what the queue knows of the workers of an agent.
type crew struct {
	asks           int        // see Queue.Ask
	busy, promised int        // the members of running jobs, and of promises
	heard          offer.Time // the last call of Ask
	workers        int        // the estimate: the most that have asked or been busy at one time

	// Some programs ask again while they are busy, so the estimate can be too high. Each time that it is, the queue
	// waits longer for the agent. In return, busy workers do not raise the estimate for a much longer time.
	misses       uint8
	doubtedUntil offer.Time
}

const (
	askPatience = 5 * time.Minute // how long a job that has its room waits for a worker that is not busy
	maxMisses   = 4               // how often that time doubles
	doubtFactor = 24              // crew.doubtedUntil, in units of that time
	anyAsks     = 4 * maxMembers  // more than any plan needs
)

func (c *crew) patience() time.Duration { return askPatience << c.misses }
func (c *crew) present() int            { return min(c.asks, anyAsks) + c.busy }

// countMembers adds the members of p to the crew of its agent if sign is 1, and removes them if sign is -1.
func (p *place) countMembers(sign int) {
	if p.run.isPromise() {
		p.agent.promised += sign * int(p.count)
	} else {
		p.agent.busy += sign * int(p.count)
	}
}

// comingAsks returns for how many members g is expected to ask, when its stopping and lifted jobs have ended. The job of
// stays does not end; it may be nil.
func (g *agent) comingAsks(stays *run) int {
	leaving := g.leaving(stays)
	return max(min(g.asks, anyAsks), min(leaving, 1, g.workers), g.workers-g.busy+leaving)
}

func (g *agent) leaving(stays *run) (members int) {
	for _, p := range g.places {
		if r := p.run; r != stays && !r.isPromise() && (r.lifted || r.state == stopping) {
			members += int(p.count)
		}
	}
	return members
}

// sureAsks is like spareAsks, without the workers that neither ask nor are busy. Only these asks are given to other jobs.
func (g *agent) sureAsks() int {
	return min(g.spareAsks(), min(g.asks, anyAsks)+g.leaving(nil)-g.promised)
}

// asksForStops is like spareAsks, but leaves out the workers that should have asked by now. Work is lost by a stop, so the
// queue must not first stop jobs, and then find that these workers are gone.
func (g *agent) asksForStops(now offer.Time) int {
	if max(g.lastUsed, g.heard).Add(g.patience()) <= now {
		return max(g.sureAsks(), 0)
	}
	return g.spareAsks()
}

// spareAsks returns the coming asks that no promise needs.
func (g *agent) spareAsks() int { return max(g.comingAsks(nil)-g.promised, 0) }
