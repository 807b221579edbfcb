package queue

import (
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/tree"
)

// This file picks among the agents on which a job fits.

// choose returns the agents of a job that fits. It continues where fits has stopped.
func (q *Queue) choose(a *query) []slot {
	s := &q.search
	if prefer := a.job.prefer; prefer != nil && !q.gather(a, prefer) { // another order of agents can need more of a budget
		a.only = nil
		q.gather(a, nil)
	}
	settled := slices.Clone(s.slots[:s.settled])
	count := 0 // the members whose agents are left to Fill
	for _, slot := range s.slots[s.settled:] {
		count += slot.count
	}
	onGPUs := slices.ContainsFunc(s.slots[s.settled:], func(s slot) bool { return s.agent.size.total[gpus] > 0 })
	if !s.plenty || q.cfg.Fill == Pack || q.cfg.Fill == Spread && count == 1 || q.cfg.Fill == LeastWaste && !onGPUs {
		return s.slots
	}
	q.stamp++
	s.slots = s.slots[:0]
	for _, slot := range settled {
		slot.agent.seen = q.stamp
	}
	isNew := func(g *agent) bool { return g.seen != q.stamp && (!s.owned || a.usesReservation(g)) }
	if q.cfg.Fill == LeastWaste {
		return append(settled, q.wasteLeast(a, count, isNew)...)
	}
	q.eachAgent(a, s.owned, func(g *agent) bool {
		if isNew(g) && (onGPUs || g.size.total[gpus] == 0) {
			q.consider(a, g, count, false)
		}
		return len(s.slots) < count
	})
	return append(settled, q.distribute(a.job, count, q.rankOf)...)
}

// wasteLeast is choose for LeastWaste.
func (q *Queue) wasteLeast(a *query, count int, isNew func(*agent) bool) []slot {
	s := &q.search
	q.waste.prepare(a.job)
	best, visits := key{huge}, 0
	visit := func(g *agent) bool {
		visits++
		rank, known := q.waste.knownRank(g)
		if known && best.Before(&rank) || !isNew(g) {
			return true
		}
		n := len(s.slots)
		q.consider(a, g, count, false)
		if count == 1 && len(s.slots) > n { // one member needs only the best agent
			rank = q.waste.rank(g, a.job)
			if n == 0 || isBetter(rank, g, best, s.slots[0].agent) {
				best, s.slots[0] = rank, s.slots[n]
			}
			s.slots = s.slots[:1]
		}
		return true
	}
	wide := !a.narrowest().isNarrow()
	if wide && 4*s.visits > len(q.agents) { // most agents have room, so the index does not help
		for i, g := range q.agents {
			if g != nil && q.rows[i].seemsToHold(a.demand.needs()) {
				visit(g)
			}
		}
	} else {
		for t := a.leaf.parent; t != nil && (t != q.root || !s.owned); t = t.parent {
			if t.agents != nil {
				t.agents[a.view].each(a.narrowest(), a.demand.needs(), visit)
			}
		}
	}
	if wide {
		s.visits = visits
	}
	if count == 1 {
		return s.slots
	}
	return q.distribute(a.job, count, func(g *agent) key { return q.waste.rank(g, a.job) })
}

// isBetter reports whether agent g with rank k comes before h with rank l.
func isBetter(k key, g *agent, l key, h *agent) bool {
	return k.Before(&l) || k == l && g.spec.ID < h.spec.ID
}

// distribute places count members of j one by one, each on the agent of search.slots with the lowest rank.
func (q *Queue) distribute(j *job, count int, rank func(*agent) key) []slot {
	s := &q.search
	type choice struct {
		slot
		rank key
		at   int // 1 + its index in chosen
	}
	list := make([]choice, len(s.slots))
	for i, slot := range s.slots {
		list[i] = choice{slot: slot, rank: rank(slot.agent)}
	}
	h := tree.NewHeap(list, func(a, b *choice) bool { return isBetter(a.rank, a.agent, b.rank, b.agent) })
	var chosen []slot
	var parts [][]part
	for range count {
		c := &h.Items[0]
		if c.at == 0 {
			chosen, parts = append(chosen, slot{agent: c.agent}), append(parts, nil)
			c.at = len(chosen)
		}
		chosen[c.at-1].count++
		parts[c.at-1] = c.agent.take(parts[c.at-1], j, 1, nil, nil)
		q.touch(c.agent)
		if chosen[c.at-1].count == c.count {
			h.Pop()
		} else {
			c.rank = rank(c.agent)
			h.Sink(0)
		}
	}
	for i, slot := range chosen {
		slot.agent.room.give(parts[i], 1)
		q.touch(slot.agent)
	}
	return chosen
}
