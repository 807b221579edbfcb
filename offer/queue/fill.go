package queue

import (
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/tree"
)

// This file picks among the agents on which a job fits.

// choose returns the agents of a job that fits. It continues where fits has stopped.
func (q *Queue) choose(a *query) []slot {
	s, count := &q.search, a.demand.count()
	hasGPUs := func(s slot) bool { return s.agent.size.total[gpus] > 0 }
	isNew := func(g *agent) bool { return g.seen != q.stamp && (!s.owned || a.usesReservation(g)) }
	onGPUs := slices.ContainsFunc(s.slots, hasGPUs)
	switch {
	case !s.plenty || q.cfg.Fill == Pack || q.cfg.Fill == Spread && count == 1 || q.cfg.Fill == LeastWaste && !onGPUs:
		return s.slots
	case q.cfg.Fill == Spread:
		q.stamp++
		s.slots = s.slots[:0]
		q.eachAgent(a, s.owned, func(g *agent) bool {
			if isNew(g) && (onGPUs || g.size.total[gpus] == 0) {
				q.consider(a, g, count, false)
			}
			return len(s.slots) < count
		})
		return q.distribute(a.job, q.rankOf)
	}
	q.stamp++
	s.slots = s.slots[:0]
	for t := a.leaf.parent; t != nil && (t != q.root || !s.owned); t = t.parent {
		t.agents.each(a.demand.needs(), func(g *agent) bool {
			if isNew(g) {
				q.consider(a, g, count, false)
			}
			return true
		})
	}
	q.waste.prepare()
	return q.distribute(a.job, func(g *agent) key { return q.waste.rank(g, a.job) })
}

// distribute places the members of j one by one, each on the agent of search.slots with the lowest rank.
func (q *Queue) distribute(j *job, rank func(*agent) key) []slot {
	s := &q.search
	if j.count() == 1 {
		best, least := 0, key{}
		for i, slot := range s.slots {
			if k := rank(slot.agent); i == 0 || k.Before(&least) || k == least && slot.agent.spec.ID < s.slots[best].agent.spec.ID {
				best, least = i, k
			}
		}
		return s.slots[best : best+1]
	}
	type choice struct {
		slot
		rank key
		at   int // 1 + its index in chosen
	}
	list := make([]choice, len(s.slots))
	for i, slot := range s.slots {
		list[i] = choice{slot: slot, rank: rank(slot.agent)}
	}
	h := tree.NewHeap(list, func(a, b *choice) bool {
		return a.rank.Before(&b.rank) || a.rank == b.rank && a.agent.spec.ID < b.agent.spec.ID
	})
	var chosen []slot
	var parts [][]part
	for range j.count() {
		c := &h.Items[0]
		if c.at == 0 {
			chosen, parts = append(chosen, slot{agent: c.agent}), append(parts, nil)
			c.at = len(chosen)
		}
		chosen[c.at-1].count++
		parts[c.at-1] = c.agent.take(parts[c.at-1], j, 1, nil)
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
	}
	return chosen
}
