package queue

import "slices"

// This file makes promises, and starts their jobs.

// isReady reports whether all jobs that were stopped for p have ended, and its room is free.
func (p *run) isReady() bool {
	own := func(r *run) bool { return r.stopFor == p.job.id }
	return p.state == promised && len(p.links.credits) == 0 && !slices.ContainsFunc(p.links.others, own)
}

// keepPromises begins a Poll. It starts the jobs with a promise that fit, and searches again for those whose promise
// is outdated.
func (s *stopper) keepPromises() {
	q := s.q
	var again []*job
	for _, p := range slices.Clone(s.promises) {
		isOldEarmark := p.state == earmarked && (s.isSmall() || s.isOutdated(p))
		if isOldEarmark || p.job.lacksSlot() {
			s.revoke(p)
			s.welcome(p.job)
		}
	}
	s.startReady()
	for _, p := range slices.Clone(s.promises) {
		if p.state == earmarked {
			continue
		}
		q.book(p, -1)
		if s.redeem(p) {
			continue
		}
		awaitsQuota := q.shortageOf(p.job).team != nil && s.awaitedBy(p) != nil
		awaitsAsk := q.cfg.Pull && s.fitsIfAsked(p)
		q.book(p, 1)
		if !awaitsAsk && (p.doubted || len(p.links.others) == 0 && !awaitsQuota) {
			s.revoke(p)
			again = append(again, p.job)
		}
	}
	if len(again) > 0 {
		s.lookAhead(func() {
			for _, j := range again {
				s.stopByAnyRule(j, false)
			}
		})
	}
}

// isOutdated reports whether a new search may find something better than an earmark.
func (s *stopper) isOutdated(p *run) bool {
	j := p.job
	young := func(r *run) bool { return r.listed == &s.young }
	return p.doubted || !slices.ContainsFunc(p.links.others, young) || s.q.mayHaveRoom(j.leaf, j.class, j.demand())
}

// followUp does what the last stops have made possible.
func (s *stopper) followUp() {
	for s.maySpare && s.spareOne() {
		s.maySpare = true
	}
	if s.mayStart {
		s.startReady()
	}
}

// startReady starts the jobs whose promises are ready. Promises and the jobs that stop for them both count under a
// limit, and that must not hold them up.
func (s *stopper) startReady() {
	s.mayStart = false
	list := slices.Clone(s.promises)
	for _, p := range list {
		s.q.book(p, -1)
	}
	for _, p := range list {
		if p.isReady() {
			s.redeem(p)
		}
	}
	for _, p := range s.promises {
		s.q.book(p, 1)
	}
}

// startEarmarked starts a job with an earmark that fits beside it, and reports whether there is one. That happens if a
// start of this Poll was taken back after the earmark was made.
func (s *stopper) startEarmarked() bool {
	for _, p := range s.promises {
		if p.state == earmarked && s.isSmall() && s.q.fitsNow(p.job, obeysAll) {
			s.revoke(p)
			s.q.startIfFits(p.job)
			return true
		}
	}
	return false
}

// redeem starts the job of a promise that is off the books, if it fits. Its own agents come first, unless it prefers others.
func (s *stopper) redeem(p *run) bool {
	q, j := s.q, p.job
	a := s.queryOf(p)
	q.release(p, 1)
	own := q.fits(&a)
	slots := slices.Clone(q.search.slots)
	a.among, a.most = nil, nil
	a.polite = !slices.ContainsFunc(p.places, func(p place) bool { return p.agent.claim.insistsAgainst(j) })
	ok := own
	if (!own || j.prefer != nil) && q.fits(&a) {
		ok, slots = true, q.search.slots
		if j.prefer != nil {
			slots = q.choose(&a)
		}
	}
	q.release(p, -1)
	if ok {
		q.book(p, 1)
		s.withdraw(p)
		q.launch(&a, slots)
	}
	return ok
}

// fitsIfAsked reports whether the job of a promise that is off the books waits only for asks that are expected.
func (s *stopper) fitsIfAsked(p *run) bool {
	a := s.queryOf(p)
	a.view, a.crews = freeAgents, true
	s.q.release(p, 1)
	defer s.q.release(p, -1)
	return s.q.fits(&a)
}

// queryOf asks whether the job of p can start on its agents.
func (s *stopper) queryOf(p *run) query {
	a := s.q.queryFor(p.job, passesAll)
	a.most = make(map[*agent]int, len(p.places))
	for _, place := range p.places {
		a.among, a.most[place.agent] = append(a.among, place.agent), int(place.count)
	}
	return a
}

// takeRoom stops or marks the jobs that a search has chosen, and keeps their room for j.
func (s *stopper) takeRoom(j *job, h *stopSearch) {
	q, state, leave := s.q, promised, stopping
	if h.reach > ripeJobs {
		state, leave = earmarked, marked
	}
	var waits []*run
	for _, r := range h.chosen {
		switch {
		case r.isLeaving():
			waits = append(waits, r)
		case r.fresh && !s.hasJustArrived(r):
			s.takeBack(r, j, state)
		default:
			s.stop(r, j, leave)
			waits = append(waits, r)
		}
	}
	if len(waits) == 0 { // all were taken back, so there is nobody to wait for
		state = promised
	}

	p := s.promise(j, state, h.slots, waits)
	for _, place := range p.places {
		if state == promised {
			q.kept.displace(place.agent, j)
		}
		q.kept.doubt(place.agent.claim)
	}
	if state == promised {
		a := q.queryFor(j, passesAll)
		q.kept.started(&a, p)
		q.serve(j.leaf)
	}
	q.dequeue(j)
	s.maySpare = s.maySpare || slices.ContainsFunc(waits, s.isEnoughForOthers)
}

// promise keeps the room of slots for j. What the jobs of waits have left is enough for that.
func (s *stopper) promise(j *job, state runState, slots []slot, waits []*run) *run {
	q, p := s.q, newRun(j)
	p.state, p.links = state, &links{others: waits}
	q.giveLeft(waits, 1)
	for _, slot := range slots {
		q.occupy(p, slot.agent, slot.count, nil, nil)
	}
	s.borrow(p)
	q.giveLeft(waits, -1)
	q.list(p)
	j.takeSlot()
	j.promise, s.promises, s.mayStart = p, append(s.promises, p), s.mayStart || p.isReady()
	return p
}

// takeBack lets a job wait again whose start the program has not seen yet.
func (s *stopper) takeBack(r *run, taker *job, state runState) {
	j := r.job
	s.q.unstart(r)
	s.mayStart = s.mayStart || s.q.cfg.Pull // a promise may wait for its asks
	if state == promised {
		s.yields.add(j.id, taker.id)
	}
}
