package queue

import "slices"

// Room can come free during a Poll: a start is taken back, or a promise or a claim ends. An earlier start of that Poll may
// prefer this room. This file moves such jobs, before the program sees them.

// moveToPreferred moves starts of this Poll to better agents, and reports whether it found one.
func (q *Queue) moveToPreferred() (found bool) {
	for _, r := range q.begun {
		if j := r.job; j.prefer == nil || j.run != r || r.state != running || r.grew == q.grew {
			continue
		}
		if slots := q.betterSlots(r); slots != nil {
			q.move(r, slots)
			found = true
		}
		r.grew = q.grew
	}
	return found
}

// betterSlots returns agents that the job of r prefers to its own, and where it may start instead, or nil.
func (q *Queue) betterSlots(r *run) []slot {
	j, now := r.job, 0
	for _, p := range r.places {
		now += int(p.count) * j.tierOf(p.agent)
	}
	if now == 0 {
		return nil
	}
	lift := func(sign int64) {
		for _, p := range r.places {
			p.agent.room.give(p.parts, sign)
			if q.cfg.Pull {
				p.agent.asks += int(sign) * int(p.count)
			}
			q.touch(p.agent)
		}
		q.book(r, -sign)
	}
	lift(1)
	defer lift(-1)
	a := q.queryFor(j, obeysAll)
	if !q.fits(&a) {
		return nil
	}
	slots, then := slices.Clone(q.choose(&a)), 0
	for _, s := range slots {
		then += s.count * j.tierOf(s.agent)
	}
	if then >= now {
		return nil
	}
	return slots
}

// tierOf returns the index of the first group of Job.Prefer that g matches, or their number.
func (j *job) tierOf(g *agent) int {
	if i := slices.IndexFunc(j.prefer, func(m *match) bool { return m.admits(g) }); i >= 0 {
		return i
	}
	return len(j.prefer)
}

// move gives a start of this Poll other agents.
func (q *Queue) move(r *run, slots []slot) {
	q.unlist(r)
	q.stops.vacated(r)
	q.useAsks(r, -1)
	r.places = r.onePlace[:0]
	for _, s := range slots {
		q.occupy(r, s.agent, s.count, nil, nil)
	}
	a := q.queryFor(r.job, obeysAll)
	q.kept.started(&a, r)
	q.useAsks(r, 1)
	r.attach()
	q.book(r, 1)
}
