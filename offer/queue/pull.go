package queue

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
)

// Ask says how many more members an agent takes, with [Config.Pull]. Each start there uses one, and 0 withdraws the rest.
//
// Where the queue keeps room for a job, it keeps the workers, too. It expects an agent to have as many workers as have
// ever asked or been busy there at one time. A gang that needs more workers keeps no room, and stops no job.
//
// After the last job on an agent has ended, the queue waits 5 minutes for its workers to ask. Then other jobs may use
// the kept room. That time doubles with each miss, up to 80 minutes. If an agent has been silent for that long, no job
// is stopped for one that needs its missing workers.
//
// An agent that does not ask still counts for shares and guarantees. So deactivate or remove an agent that has gone quiet.
//
// A gang starts only if there are open requests for all its members, so let a large agent ask for as many members as it can run.
//
// The next job of a key can start as soon as the previous one finishes. If its preferred agent is not asking at that moment, the job goes
// elsewhere. So to keep a warm worker, call Ask before [Queue.Finish]. In a pool, FinishAndNext does both.
func (q *Queue) Ask(now offer.Time, id offer.AgentID, members int) error {
	g := q.agentOf[id]
	switch {
	case !q.cfg.Pull:
		return fmt.Errorf("ask for agent %q: set Config.Pull first: %w", id, ErrConfig)
	case g == nil:
		return fmt.Errorf("ask for agent %q: %w", id, offer.ErrUnknownAgent)
	case members < 0:
		return fmt.Errorf("ask for agent %q: %d members; the number must not be negative: %w", id, members, offer.ErrSpec)
	}
	q.change(now)
	g.heard = q.now
	q.setAsks(g, members)
	q.countWorkers(g)
	return nil
}

func (q *Queue) setAsks(g *agent, members int) {
	if members > g.asks {
		q.invalidate(g)
		if g.claim.isBinding() {
			q.kept.doubt(g.claim)
		}
	}
	g.asks = members
	q.touch(g)
}

// useAsks takes the members of r from the asks of its agents if sign is 1, and gives them back if sign is -1.
func (q *Queue) useAsks(r *run, sign int) {
	for i := 0; q.cfg.Pull && i < len(r.places); i++ {
		p := &r.places[i]
		q.setAsks(p.agent, p.agent.asks-sign*int(p.count))
	}
}

// startView returns the index of the agents that take members now.
func (q *Queue) startView() view {
	if q.cfg.Pull {
		return askingAgents
	}
	return freeAgents
}

// asksOf returns how many members the asks of g allow the job. A job without a promise must leave the asks that
// promises need.
func (a *query) asksOf(g *agent) int {
	switch {
	case a.isEmpty():
		return g.workers
	case a.crews && a.q.stops.ahead:
		return g.asksForStops(a.q.now)
	case a.crews:
		return g.spareAsks()
	case a.most != nil:
		return g.asks
	}
	return g.asks - g.promised
}
