package queue

import "slices"

// This file finds the first waiting job that fits. All that it remembers only saves time: it never changes the result.

// A stage is a walk through the roles.
type stage int

const (
	byGuarantees stage = iota // jobs that count towards an unmet guarantee
	byShares                  // all jobs
	stages
)

// search has what the searches of a Poll share.
type search struct {
	pass    uint64      // changes whenever a job may fit that did not fit before
	open    [stages]set // the classes that may have a job that fits
	list    []*class    // the same for byGuarantees
	sweptAt uint64      // the pass for which open is right
	failed  []*team     // the leaves that the last walk has passed
	blocked []*team

	gathering
}

// memory is what a class remembers of its searches.
type memory struct {
	exhausted bool   // none of its jobs fits on the unreserved resources, except perhaps the newcomers,
	grew      uint64 // and on the agents that have grown since cluster.grew had this value
	least     demand // none of its jobs has less
	newcomers []*job
	witness   *job    // a job that has fitted
	hit       *agent  // an agent that had room for one
	misses    [2]miss // without and with regard to kept room and maintenance
}

// miss says that at most fit members with these values fit.
type miss struct {
	at   demand
	fit  int
	grew uint64
}

// welcome records that j waits.
func (c *class) welcome(j *job) {
	if c.least == nil {
		c.least = slices.Clone(j.demand())
	}
	for i, v := range j.node.own {
		c.least[i] = min(c.least[i], v)
	}
	if c.exhausted = c.exhausted && len(c.newcomers) < 8; c.exhausted {
		c.newcomers = append(c.newcomers, j)
	}
}

// leave records that j no longer waits.
func (c *class) leave(j *job) {
	if c.witness == j {
		c.witness = nil
	}
}

// firstFit returns the first job that fits, of the first role that has one, or nil.
func (q *Queue) firstFit(st stage) (found *job) {
	if st == byGuarantees && q.root.needy == 0 {
		return nil
	}
	q.reindex()
	s := &q.search
	s.failed = s.failed[:0]
	misses, swept, nested := 0, false, len(q.teams) > 2*len(q.root.kids)
	q.eachLeaf(st == byGuarantees, func(t *team) bool {
		if t.failed[st] != s.pass {
			q.revive(t)
			if s.sweptAt != s.pass || t.live.meets(s.open[st]) || q.reservers > 0 && t.reserver() != nil {
				if found = q.firstOf(t, st); found != nil {
					return false
				}
				// If one role has no job that fits, then often no role has one. The classes tell that sooner.
				// A role that is at its limit says little about the others.
				if misses++; q.quota.Len() == 0 || q.nearLimit(t) > 4*whole {
					misses += 7
				}
				if misses >= 16 && !swept && q.root.waiting > t.waiting {
					if swept = true; !q.sweep(st) && q.reservers == 0 {
						return false
					}
				}
			}
			t.failed[st] = s.pass
		}
		if nested {
			s.failed = append(s.failed, t)
		}
		return true
	})
	return found
}

// revive lets all lanes of a leaf try again, if its limits may allow more.
func (q *Queue) revive(t *team) {
	eased := uint64(0)
	for u := t.parent; u != nil; u = u.parent {
		eased += u.eased
	}
	if t.easedAt != eased {
		t.easedAt = eased
		for _, l := range t.lanes {
			t.live.add(l.class.id)
		}
	}
}

// blockFailed is called before a job of leaf t starts. Its place in the order may rest on a sibling that has no job that
// fits. Then blockFailed corrects the order, and returns true.
func (q *Queue) blockFailed(t *team) (changed bool) {
	if !t.isRescaled() {
		return false
	}
	for _, u := range q.search.failed {
		if !u.blocked {
			u.blocked, changed, q.search.blocked = true, true, append(q.search.blocked, u)
			q.shareChanged(u)
		}
	}
	return changed
}

func (q *Queue) unblockAll() {
	for _, t := range q.search.blocked {
		t.blocked = false
		q.shareChanged(t)
	}
	q.search.blocked = q.search.blocked[:0]
}

// sweep finds the classes that have a job for which there is room, and reports whether there is one for the stage.
func (q *Queue) sweep(st stage) bool {
	s := &q.search
	candidates := s.list
	if s.sweptAt != s.pass {
		candidates, s.sweptAt = q.classes, s.pass
	}
	s.list = s.list[:0]
	clear(s.open[byGuarantees])
	clear(s.open[byShares])
	// A job that counts towards no guarantee gets only what all guarantees leave, whatever its role is.
	alike := q.guarantees > 0 && !q.lends() && q.reservers == 0 && len(q.stops.stopping) == 0
	open := false
	for _, c := range candidates {
		if c == nil || len(c.lanes) == 0 || q.isExhausted(c) || !q.hasWitness(c) {
			continue
		}
		s.list = append(s.list, c)
		s.open[byGuarantees].add(c.id)
		if !alike || q.shortage(q.stranger, c, c.least, firm).team == nil {
			s.open[byShares].add(c.id)
		}
		open = open || s.open[st].has(c.id)
	}
	return open
}

// isExhausted reports whether it is known that there is no room for any job of c.
func (q *Queue) isExhausted(c *class) bool {
	if !c.exhausted {
		return false
	}
	if c.grew != q.grew {
		c.exhausted = q.gainSince(c.grew, c, c.least, true, 1) == 0
		c.grew = q.grew
	}
	for i, j := range c.newcomers {
		if c.newcomers[i] = nil; c.exhausted && j.lane != nil && q.probe(c, j.demand(), true) {
			c.exhausted, c.witness = false, j
		}
	}
	c.newcomers = c.newcomers[:0]
	return c.exhausted
}

// hasWitness reports whether there seems to be room for a job of c.
func (q *Queue) hasWitness(c *class) bool {
	pass := func(v vec) bool { return q.probe(c, demand(v), true) }
	if c.witness != nil && pass(c.witness.node.own) {
		return true
	}
	if pass(vec(c.least)) {
		for _, l := range c.lanes {
			if n := l.jobs.root.find(pass); n != nil {
				c.witness = n.job
				return true
			}
		}
		copy(c.least, c.lanes[0].least)
		for _, l := range c.lanes[1:] {
			for i, v := range l.least {
				c.least[i] = min(c.least[i], v)
			}
		}
	}
	c.exhausted, c.grew, c.witness = true, q.grew, nil
	return false
}

// gainSince returns how many members fit on the agents that have grown since cluster.grew had this value, up to most.
func (q *Queue) gainSince(grew uint64, c *class, d demand, kept bool, most int) (sum int) {
	if q.grew-grew > uint64(len(q.grown)) {
		return most
	}
	for ; grew < q.grew && sum < most; grew++ {
		if g := q.grown[grew%uint64(len(q.grown))]; g.room.free[cpus] >= d[cpus] || d[cpus] == 0 {
			n, _ := q.atMost(g, c, d, kept, most-sum)
			sum += n
		}
	}
	return sum
}

// atMost returns a number of members, up to most, such that no more fit on the unreserved resources of g. If kept is
// set, it regards kept room and maintenance, and reports whether they have lowered the number.
func (q *Queue) atMost(g *agent, c *class, d demand, kept bool, most int) (n int, lowered bool) {
	n = g.units(&g.room, nil, d.needs(), c.gpus, most)
	switch {
	case n == 0 || !g.active || !c.match.admits(g):
		return 0, false
	case !kept:
		return n, false
	case g.isDown(q.now, d.takes()):
		return 0, true
	}
	if h := g.claim; h != nil && h.binding && !h.isOverAfter(q.now, d) {
		m := g.unitsBeside(d.needs(), h.spare, n)
		return m, m < n
	}
	return n, false
}

// probe reports whether a job with these values may fit on the unreserved resources. If it returns false, then no job
// of c with these or larger values fits.
func (q *Queue) probe(c *class, d demand, kept bool) bool {
	count := d.count()
	for i := range c.misses {
		m := &c.misses[i]
		if m.at == nil || i == 1 && (!kept || d.takes() < m.at.takes()) || m.fit >= count || !d.needs().holds(m.at.needs()) {
			continue
		}
		if m.grew != q.grew {
			m.fit += q.gainSince(m.grew, c, m.at, i == 1, maxMembers)
			m.grew = q.grew
		}
		if m.fit < count {
			return false
		}
	}
	if c.hit != nil {
		if n, _ := q.atMost(c.hit, c, d, kept, count); n == count {
			return true
		}
	}
	fit, which := 0, 0
	q.root.agents.each(d.needs(), func(g *agent) bool {
		n, lowered := q.atMost(g, c, d, kept, count-fit)
		if lowered {
			which = 1
		}
		if fit += n; n == count {
			c.hit = g
		}
		return fit < count
	})
	if fit < count {
		m := &c.misses[which]
		m.at, m.fit, m.grew = append(m.at[:0], d...), fit, q.grew
	}
	return fit >= count
}

// mayUseReservations reports whether an agent with a reservation for leaf t seems to have room for a member.
func (t *team) mayUseReservations(needs vec) (found bool) {
	for t = t.reserver(); t != nil && !found; t = t.parent.reserver() {
		t.agents.each(needs, func(*agent) bool {
			found = true
			return false
		})
	}
	return found
}

// firstOf returns the first job of a leaf that fits, or nil.
func (q *Queue) firstOf(t *team, st stage) (best *job) {
	s := &q.search
	reserved := q.reservers > 0 && t.reserver() != nil
	for _, l := range t.lanes {
		if best != nil && !l.head.before(&best.node.key) {
			break
		}
		c := l.class
		closed := s.sweptAt == s.pass && !s.open[st].has(c.id)
		if !t.live.has(c.id) || !reserved && (closed || q.isExhausted(c)) {
			continue
		}
		if st == byGuarantees && !t.fillsGuarantee(c.least.needs()) {
			continue
		}
		a := q.askOfLane(l, obeysAll)
		if short, _ := q.refusal(&a); short.team != nil {
			if short.team != q.root {
				t.live.remove(c.id)
			}
			continue
		}
		best = q.firstIn(l, best, obeysAll, func(d demand) bool {
			return q.probe(c, d, true) || reserved && t.mayUseReservations(d.needs())
		})
	}
	return best
}

// firstGuaranteed returns the first job of a leaf that is within its guarantee and fits if it passes others, or nil.
func (q *Queue) firstGuaranteed(t *team) (best *job) {
	q.reindex()
	for _, l := range t.lanes {
		if best != nil && !l.head.before(&best.node.key) {
			break
		}
		if t.guarantor(l.least) == nil || !q.probe(l.class, l.least, false) && !t.mayUseReservations(l.least.needs()) {
			continue
		}
		best = q.firstIn(l, best, passesUnguaranteed, func(d demand) bool {
			return t.guarantor(d) != nil && (q.probe(l.class, d, false) || t.mayUseReservations(d.needs()))
		})
	}
	return best
}

// firstIn returns the first job of l that fits and comes before best, or else best. hasRoom excludes jobs quickly.
func (q *Queue) firstIn(l *lane, best *job, p passing, hasRoom func(demand) bool) *job {
	a := q.askOfLane(l, p)
	pass := func(v vec) bool {
		a.demand = demand(v)
		short, by := q.refusal(&a)
		return short.team == nil && by == nil && hasRoom(a.demand)
	}
	n := l.jobs.first
	if !pass(n.own) {
		n = l.jobs.root.find(pass)
	}
	for ; n != nil && (best == nil || n.job.before(best)); n = n.findAfter(pass) {
		if a := q.askFor(n.job, p); q.fits(&a) {
			return n.job
		}
	}
	return best
}
