package queue

import "slices"

// A job for which others are stopped gets a promise: a run that has its agents, but has not begun. It takes the part
// of its room that is free at once. It gets the rest from the jobs that stop, which no other job ever sees as free.

// links connects promises with the stopping jobs that they wait for.
type links struct {
	others  []*run   // of a promise: the stopping jobs; of a stopping job: the promises
	credits []credit // of a promise
}

// credit is a part of the room of a promise that a stopping job still holds.
type credit struct {
	from        *run
	place, part int // indices in from
	amount      int64
}

func (c credit) asPart() (*agent, []part) {
	p := &c.from.places[c.place]
	return p.agent, []part{{p.parts[c.part].source, p.parts[c.part].at, c.amount}}
}

// promise stops the jobs that a search has chosen, and keeps their room for j.
func (s *stopper) promise(j *job, h *stopSearch) {
	var waits []*run
	for _, r := range h.chosen {
		switch {
		case r.stopping:
			waits = append(waits, r)
		case r.fresh:
			s.takeBack(r)
		default:
			s.stop(r, j)
			waits = append(waits, r)
		}
	}
	for _, slot := range h.slots {
		s.q.kept.displace(slot.agent, j)
	}
	a := s.q.queryFor(j, passesAll)
	if len(waits) == 0 {
		s.q.launch(&a, h.slots)
		return
	}
	p := newRun(j)
	p.promised, p.links = true, &links{others: waits}
	s.q.giveLeft(waits, 1)
	for _, slot := range h.slots {
		s.q.occupy(p, slot.agent, slot.count, nil)
	}
	p.borrow()
	s.q.giveLeft(waits, -1)
	s.q.kept.started(&a, p)
	s.q.dequeue(j)
	s.q.list(p)
	j.promise, s.promises = p, append(s.promises, p)
}

// takeBack lets a job wait again whose start the program has not seen yet.
func (s *stopper) takeBack(r *run) {
	q, j := s.q, r.job
	q.end(r)
	j.attempt--
	j.front, j.spared = r.before.front, q.input
	q.kept.resetPassing(j, r.before.passed)
	q.enqueue(j)
}

// stop names r in Batch.Stop.
func (s *stopper) stop(r *run, j *job) {
	q, k := s.q, r.job
	s.dropVictim(r)
	q.book(r, -1)
	r.stopping, r.stopFor, r.links, k.spared = true, j.id, &links{}, q.input
	q.book(r, 1)
	q.shareChanged(k.leaf)
	for i := range r.places {
		p := &r.places[i]
		p.left = slices.Clone(p.parts)
		q.kept.doubt(p.agent.claim)
	}
	s.stopping = append(s.stopping, r)
	s.named = append(s.named, Stop{Job: k.id, For: j.id, Attempt: k.attempt})
	q.invalidate()
	if k.leaf == j.leaf {
		return
	}
	side, other := k.leaf.branch(j.leaf), j.leaf.branch(k.leaf)
	if side.stoppedAt != q.input {
		side.stoppedAt, side.stoppedBy = q.input, nil
	}
	if !slices.Contains(side.stoppedBy, other) {
		side.stoppedBy = append(side.stoppedBy, other)
	}
}

// branch returns the highest team at or above leaf t that leaf u is not within.
func (t *team) branch(u *team) *team {
	for !u.within(t.parent) {
		t = t.parent
	}
	return t
}

func (q *Queue) giveLeft(list []*run, sign int64) {
	for _, r := range list {
		for _, p := range r.places {
			p.agent.room.give(p.left, sign)
			q.touch(p.agent)
		}
	}
}

// borrow moves the parts of a new promise out of what its stopping jobs have left.
func (p *run) borrow() {
	type spot struct {
		agent      *agent
		source, at int32
	}
	needed := map[spot]int64{}
	for _, place := range p.places {
		for _, part := range place.parts {
			needed[spot{place.agent, part.source, part.at}] += part.amount
		}
	}
	for _, r := range slices.Backward(p.links.others) { // its own come last
		r.links.others = append(r.links.others, p)
		for i, place := range r.places {
			for k, part := range place.left {
				at := spot{place.agent, part.source, part.at}
				if amount := min(needed[at], part.amount); amount > 0 {
					needed[at] -= amount
					place.left[k].amount -= amount
					p.links.credits = append(p.links.credits, credit{r, i, k, amount})
				}
			}
		}
	}
}

// stopped is called when a stopping job has ended.
func (s *stopper) stopped(r *run) {
	for _, p := range r.links.others {
		p.links.others = remove(p.links.others, r)
		p.links.credits = slices.DeleteFunc(p.links.credits, func(c credit) bool { return c.from == r })
	}
	s.stopping = remove(s.stopping, r)
}

// withdraw ends a promise. Its job is in no lane.
func (s *stopper) withdraw(p *run) {
	for _, c := range p.links.credits {
		g, parts := c.asPart()
		g.room.give(parts, -1)
		c.from.places[c.place].left[c.part].amount += c.amount
	}
	for _, r := range p.links.others {
		r.links.others = remove(r.links.others, p)
	}
	s.q.unlist(p)
	p.job.promise, s.promises = nil, remove(s.promises, p)
}

// release makes the room free that a promise has already if sign is 1, and takes it again if sign is -1.
func (q *Queue) release(p *run, sign int64) {
	for _, c := range p.links.credits {
		g, parts := c.asPart()
		g.room.give(parts, -sign)
	}
	for _, place := range p.places {
		place.agent.room.give(place.parts, sign)
		q.touch(place.agent)
	}
}

// isReady reports whether all jobs that were stopped for p have ended, and its room is free.
func (p *run) isReady() bool {
	return len(p.links.credits) == 0 && !slices.ContainsFunc(p.links.others, func(r *run) bool { return r.stopFor == p.job.id })
}

// keepPromises starts the jobs with a promise that fit.
func (s *stopper) keepPromises() {
	if len(s.promises) == 0 {
		return
	}
	// Promises and the jobs that stop for them both count under a limit. That must not hold up a promise that is ready.
	list := slices.Clone(s.promises)
	if slices.ContainsFunc(list, (*run).isReady) {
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
	for _, p := range slices.Clone(s.promises) {
		s.q.book(p, -1)
		if s.redeem(p) {
			continue
		}
		s.q.book(p, 1)
		if p.doubted || len(p.links.others) == 0 {
			s.withdraw(p)
			s.q.enqueue(p.job)
			s.stopByAnyRule(p.job, false)
		}
	}
}

// redeem starts the job of a promise that is off the books, if it fits. Its own agents come first.
func (s *stopper) redeem(p *run) bool {
	q, j := s.q, p.job
	a := q.queryFor(j, passesAll)
	for _, place := range p.places {
		a.among = append(a.among, place.agent)
	}
	q.release(p, 1)
	ok := q.fits(&a)
	if !ok {
		a.among = nil
		ok = q.fits(&a)
	}
	q.release(p, -1)
	if !ok {
		return false
	}
	q.book(p, 1)
	s.withdraw(p)
	q.launch(&a, q.search.slots)
	j.spared = q.input
	return true
}
