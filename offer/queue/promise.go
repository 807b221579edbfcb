package queue

import "slices"

// A job for which others are stopped gets a promise: a run that has its agents, but has not begun. It takes the part
// of its room that is free at once. It gets the rest from the jobs that stop, which no other job ever sees as free.

// ties connects promises with the stopping jobs that they wait for.
type ties struct {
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

// promise stops the jobs that a hunt has chosen, and keeps their room for j.
func (q *Queue) promise(j *job, h *hunt) {
	var waits []*run
	for _, r := range h.chosen {
		switch {
		case r.stopping:
			waits = append(waits, r)
		case r.fresh:
			q.takeBack(r)
		default:
			q.stop(r, j)
			waits = append(waits, r)
		}
	}
	for _, s := range h.slots {
		if c := s.agent.claim; c != nil && c.job != j {
			if q.doubt(c); c.upsetAt != q.now+1 && c.job.upset < maxUpsets {
				c.upsetAt = q.now + 1
				c.job.upset++
			}
		}
	}
	a := q.askFor(j, passesAll)
	if len(waits) == 0 {
		q.launch(&a, h.slots)
		return
	}
	p := newRun(j)
	p.promised, p.ties = true, &ties{others: waits}
	q.giveLeft(waits, 1)
	for _, s := range h.slots {
		q.occupy(p, s.agent, s.count, nil)
	}
	p.borrow()
	q.giveLeft(waits, -1)
	q.noteStart(&a, p)
	q.dequeue(j)
	q.list(p)
	j.promise, q.stops.promises = p, append(q.stops.promises, p)
	q.search.found = nil
}

// takeBack lets a job wait again whose start the program has not seen yet.
func (q *Queue) takeBack(r *run) {
	j := r.job
	q.end(r)
	j.attempt--
	j.front, j.passed, j.spared = r.before.front, r.before.passed, q.input
	q.enqueue(j)
}

// stop names r in Batch.Stop.
func (q *Queue) stop(r *run, j *job) {
	k := r.job
	q.dropVictim(r)
	q.book(r, -1)
	r.stopping, r.stopFor, r.ties, k.spared = true, j.id, &ties{}, q.input
	q.book(r, 1)
	q.shareChanged(k.leaf)
	for i := range r.places {
		p := &r.places[i]
		if p.left = slices.Clone(p.parts); p.agent.claim != nil {
			q.doubt(p.agent.claim)
		}
	}
	q.stops.stopping = append(q.stops.stopping, r)
	q.stops.named = append(q.stops.named, Stop{Job: k.id, For: j.id, Attempt: k.attempt})
	q.search.pass++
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
	for _, r := range slices.Backward(p.ties.others) { // its own come last
		r.ties.others = append(r.ties.others, p)
		for i, place := range r.places {
			for k, part := range place.left {
				at := spot{place.agent, part.source, part.at}
				if amount := min(needed[at], part.amount); amount > 0 {
					needed[at] -= amount
					place.left[k].amount -= amount
					p.ties.credits = append(p.ties.credits, credit{r, i, k, amount})
				}
			}
		}
	}
}

// stopped is called when a stopping job has ended.
func (q *Queue) stopped(r *run) {
	for _, p := range r.ties.others {
		p.ties.others = removeRun(p.ties.others, r)
		p.ties.credits = slices.DeleteFunc(p.ties.credits, func(c credit) bool { return c.from == r })
	}
	q.stops.stopping = removeRun(q.stops.stopping, r)
}

func removeRun(list []*run, r *run) []*run {
	i := slices.Index(list, r)
	if i == 0 { // the usual case
		list[0] = nil
		return list[1:]
	}
	return slices.Delete(list, i, i+1)
}

// withdraw ends a promise. Its job is in no lane.
func (q *Queue) withdraw(p *run) {
	for _, c := range p.ties.credits {
		g, parts := c.asPart()
		g.room.give(parts, -1)
		c.from.places[c.place].left[c.part].amount += c.amount
	}
	for _, r := range p.ties.others {
		r.ties.others = removeRun(r.ties.others, p)
	}
	q.unlist(p)
	p.job.promise, q.stops.promises = nil, removeRun(q.stops.promises, p)
}

// release makes the room free that a promise has already if sign is 1, and takes it again if sign is -1.
func (q *Queue) release(p *run, sign int64) {
	for _, c := range p.ties.credits {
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
	return len(p.ties.credits) == 0 && !slices.ContainsFunc(p.ties.others, func(r *run) bool { return r.stopFor == p.job.id })
}

// keepPromises starts the jobs with a promise that fit.
func (q *Queue) keepPromises() {
	s := &q.stops
	if len(s.promises) == 0 {
		return
	}
	// Promises and the jobs that stop for them both count under a limit. That must not hold up a promise that is ready.
	list := slices.Clone(s.promises)
	if slices.ContainsFunc(list, (*run).isReady) {
		for _, p := range list {
			q.book(p, -1)
		}
		for _, p := range list {
			if p.isReady() {
				q.redeem(p)
			}
		}
		for _, p := range s.promises {
			q.book(p, 1)
		}
	}
	for _, p := range slices.Clone(s.promises) {
		if q.book(p, -1); q.redeem(p) {
			continue
		}
		if q.book(p, 1); p.doubted || len(p.ties.others) == 0 {
			q.withdraw(p)
			q.enqueue(p.job)
			q.stopByAnyRule(p.job, false)
		}
	}
}

// redeem starts the job of a promise that is off the books, if it fits. Its own agents come first.
func (q *Queue) redeem(p *run) bool {
	j := p.job
	a := q.askFor(j, passesAll)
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
	if q.search.found = nil; !ok {
		return false
	}
	q.book(p, 1)
	q.withdraw(p)
	q.launch(&a, q.search.slots)
	j.spared = q.input
	return true
}
