package queue

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
)

// Ask says how many more members an agent takes, with [Config.Pull]. Each start there uses one, and 0 withdraws the rest.
//
// An agent that does not ask still counts for shares and guarantees, and room can be kept on it. So deactivate or remove
// an agent that has gone quiet.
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
	q.setAsks(g, members)
	return nil
}

func (q *Queue) setAsks(g *agent, members int) {
	if members > g.asks {
		q.invalidate(g)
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

// fitsIfAsked is like fitsNow, but does not care which agents ask.
func (q *Queue) fitsIfAsked(j *job, p passing) bool {
	a := q.queryIn(freeAgents, j, p)
	return q.fits(&a)
}
