package queue

import (
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/vector"
)

// This file finds the agents that have enough of one resource free. The indexes cannot: they leave out agents without free cpus.

// A freeSet has the agents that meet a threshold, as of the last reindex. It is made when it is first needed, so most queues have none.
type freeSet struct {
	threshold
	agents set
}

// threshold is an amount of one resource.
type threshold struct {
	resource     int
	amount       int64 // rounded down, so that there are few sets
	withReserved bool  // reservations count, of whichever role
}

// isMetBy reports whether g is active, and has that much free. g may be nil.
func (t threshold) isMetBy(g *agent) bool {
	switch {
	case g == nil || !g.active:
		return false
	case t.withReserved:
		return g.room.all(t.resource) >= t.amount
	}
	return g.room.free.At(t.resource) >= t.amount
}

// update looks at the agent with this index again. g is nil if the index is unused.
func (s *freeSet) update(index int32, g *agent) {
	if s.isMetBy(g) {
		s.agents.Add(index)
	} else {
		s.agents.Drop(index)
	}
}

// agentsWithFree returns active agents, among them all that have enough of resource r free for a member of j. The set is read-only.
func (q *Queue) agentsWithFree(j *job, r int) set {
	q.reindex()

	wanted := threshold{resource: r, amount: vector.Leading(j.needs()[r], 3), withReserved: q.hasReservations(j.leaf)}
	for _, s := range q.freeSets {
		if s.threshold == wanted {
			return s.agents
		}
	}

	made := &freeSet{threshold: wanted}
	for index, g := range q.agents {
		made.update(int32(index), g)
	}

	q.freeSets = append(q.freeSets, made)
	return made.agents
}

// anyAdmitted reports whether one of these agents passes, and m admits it.
func (q *Queue) anyAdmitted(agents set, m *match, passes func(*agent) bool) bool {
	if m.isNarrow() {
		return slices.ContainsFunc(m.agents, func(g *agent) bool { return agents.Has(g.index) && passes(g) })
	}

	admitted := agents
	if m != nil { // its sets skip the excluded agents much faster than admits
		for index := range agents.Outside(m.known) {
			m.lookUp(q.agents[index])
		}
		admitted = m.passes
	}

	for index := range agents.Common(admitted) {
		if passes(q.agents[index]) {
			return true
		}
	}
	return false
}
