package queue

import "slices"

// Each search stops only what its own job needs. But a later stop of the same Poll may free more than its job needs,
// and make an earlier one needless. This file takes such stops back, before the program sees them.

// spareOne takes back a stop of this Poll that no promise needs, and reports whether there is one.
func (s *stopper) spareOne() bool {
	s.maySpare = false
	var spare, mover *run
	s.lookAhead(func() {
		for _, v := range slices.Backward(s.named) {
			if s.isNeedless(v) {
				spare = v
				return
			}
			if s.takerCanMove(v) {
				spare, mover = v, v.links.others[0]
				return
			}
		}
	})
	if spare != nil {
		s.spare(spare, mover)
	}
	return spare != nil
}

// vacated is called when a start of this Poll leaves its agents for better ones. Its room may make stops needless.
func (s *stopper) vacated(r *run) {
	s.ended(r)
	s.moved, s.maySpare = true, len(s.named) > 0
}

// isEnoughForOthers reports whether the leftovers of r make a stop of this Poll on one of its agents needless. That stop
// is taken back at once, before a job that could not have caused it gets the room.
func (s *stopper) isEnoughForOthers(r *run) bool {
	return r.hasLeft() && slices.ContainsFunc(r.places, func(p place) bool {
		return slices.ContainsFunc(p.agent.places, func(p *place) bool {
			return p.run != r && p.run.state == stopping && p.run.namedIn == s.reports && s.isNeedless(p.run)
		})
	})
}

// isNeedless reports whether all promises have room and quota if v stays.
func (s *stopper) isNeedless(v *run) bool {
	needsIt := func(p place) bool {
		return !p.agent.holdsPromisesWith(v) || s.q.cfg.Pull && !p.agent.asksForPromisesWith(v)
	}
	return v.sparedIn != s.reports && !slices.ContainsFunc(v.places, needsIt) && s.hasQuotaWith(v)
}

// takerCanMove reports whether the only job that waits for v fits into what other stops and moves leave. Then v would
// stop in vain. Without a move, it regards only a job with preferences: that one might go there when its promise is ready.
func (s *stopper) takerCanMove(v *run) bool {
	if len(v.links.others) != 1 || v.links.others[0].job.prefer == nil && !s.moved || v.sparedIn == s.reports || !s.hasQuotaWith(v) {
		return false
	}
	q, p := s.q, v.links.others[0]
	others := slices.DeleteFunc(slices.Clone(s.leaving), func(r *run) bool { return r == v || r.state != stopping })
	move := func(sign int64) {
		q.release(p, sign)
		q.book(p, -sign)
		q.giveLeft(others, sign)
	}
	move(1)
	defer move(-1)
	v.state = running // its workers stay busy
	defer func() { v.state = stopping }()
	a := q.queryIn(freeAgents, p.job, passesAll)
	a.crews = q.cfg.Pull
	return q.fits(&a)
}

// holdsPromisesWith reports whether the promises of g fit beside v and the jobs that are not stopping.
func (g *agent) holdsPromisesWith(v *run) bool {
	was := g.room
	defer func() { g.room = was }()
	g.room = room{}
	g.room.copy(&g.empty)
	for _, p := range g.places {
		if p.run == v || p.run.state == running || p.run.state == marked {
			g.room.give(p.parts, -1)
		}
	}
	for _, r := range g.promises() {
		for _, p := range r.places {
			if p.agent != g || r.state == earmarked {
				continue
			}
			if g.unitsOf(&g.room, r.job, int(p.count)) < int(p.count) {
				return false
			}
			g.take(nil, r.job, int(p.count), nil, nil)
		}
	}
	return true
}

// asksForPromisesWith reports whether g has enough workers for its promises if v stays.
func (g *agent) asksForPromisesWith(v *run) bool {
	left := g.comingAsks(v)
	for _, p := range g.places {
		if p.run.state == promised {
			left -= int(p.count)
		}
	}
	return left >= 0
}

// hasQuotaWith reports whether quota allows all promises if v stays. It is called within lookAhead.
func (s *stopper) hasQuotaWith(v *run) bool {
	q := s.q
	isShort := func(p *run) bool {
		q.bookAmounts(p, -1)
		defer q.bookAmounts(p, 1)
		return p.state == promised && q.shortageOf(p.job).team != nil
	}
	needsIt := func(p *run) bool {
		q.bookAmounts(v, 1)
		with := isShort(p)
		q.bookAmounts(v, -1)
		return with
	}
	return q.quota.Len() == 0 || !slices.ContainsFunc(v.links.others, needsIt) &&
		!slices.ContainsFunc(s.promises, func(p *run) bool { return needsIt(p) && !isShort(p) })
}

// spare takes back the stop of v. The promises on its agents get their room from the other stopping jobs.
// The promise of mover, which may be nil, ends: its job searches again.
func (s *stopper) spare(v, mover *run) {
	list := slices.Clone(v.links.others)
	for _, p := range v.places {
		list = append(list, p.agent.promises()...)
	}
	slices.SortFunc(list, bySeq)
	list = slices.Compact(list)
	for _, p := range list {
		s.withdraw(p)
	}
	s.unstop(v)
	s.named, v.sparedIn = remove(s.named, v), s.reports // only once, so that the Poll ends
	for _, p := range list {
		waits := remove(p.links.others, v)
		known := len(waits)
		var slots []slot
		for _, place := range p.places {
			slots = append(slots, slot{place.agent, int(place.count)})
			for _, other := range place.agent.places {
				if other.run.state == stopping && other.run.hasLeft() && !slices.Contains(waits, other.run) {
					waits = append(waits, other.run)
				}
			}
		}
		slices.SortFunc(waits[known:], bySeq) // the order of agent.places is not the same after a restart
		if p.state == promised && p != mover && s.isEnough(waits, p.job, slots) {
			s.promise(p.job, promised, slots, waits)
		} else {
			s.q.enqueue(p.job)
		}
	}
	s.polls++ // the rounds must see that
}

// isEnough reports whether j fits into slots when the jobs of waits have left.
func (s *stopper) isEnough(waits []*run, j *job, slots []slot) bool {
	s.q.giveLeft(waits, 1)
	defer s.q.giveLeft(waits, -1)
	return !slices.ContainsFunc(slots, func(s slot) bool { return s.agent.unitsOf(&s.agent.room, j, s.count) < s.count })
}
