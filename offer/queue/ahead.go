package queue

import "slices"

// This file decides which jobs get claims.

// keepAhead is called before j starts. It gives a claim to the first job before j that has none and may have one, and
// reports whether it found one.
func (q *Queue) keepAhead(j *job, st stage) (found bool) {
	if q.cfg.Behind == Pass {
		return false
	}
	top := q.root
	if q.findWanted(); q.kept.covered && q.reservers == 0 {
		if top = j.leaf.topLimit(); top == nil || top.hasOneLeaf() && q.nearLimit(j.leaf) == huge {
			return false
		}
	}
	for s := byGuarantees; s <= st && !found; s++ {
		if s == byGuarantees && q.root.needy == 0 {
			continue
		}
		q.settle()
		top.eachLeaf(s == byGuarantees && top == q.root, func(t *team) bool {
			if t == j.leaf && s == st {
				found = q.keepInRole(t, s, j, j)
				return false
			}
			found = q.keepInRole(t, s, nil, j)
			return !found
		})
	}
	return found
}

// topLimit returns the highest team above t that has a limit, or nil.
func (t *team) topLimit() (top *team) {
	for ; t != nil; t = t.parent {
		if t.limit != nil {
			top = t
		}
	}
	return top
}

// nearLimit returns an amount of cpus such that the limits allow every job of leaf t that needs at most that. It
// returns huge if they allow all its jobs, and -1 if they may refuse any.
func (q *Queue) nearLimit(t *team) int64 {
	var buffer [4]allowance
	safe := int64(huge)
	for r, most := range t.largest {
		for _, a := range q.allowances(buffer[:0], t, r, q.guarantees > 0, firm) {
			switch {
			case a.team == q.root || a.amount >= most:
			case r == cpus:
				safe = min(safe, a.amount)
			default:
				return -1
			}
		}
	}
	return safe
}

// keepInRole is keepAhead for the jobs of leaf t that come before end. None of them fits, and next does.
func (q *Queue) keepInRole(t *team, st stage, end, next *job) bool {
	k := &q.kept
	top := next.leaf.topLimit()
	safe, reserved := int64(huge), q.reservers > 0 && t.reserver() != nil
	if top != nil && t.within(top) {
		safe = q.nearLimit(t)
	}
	if safe == huge && !reserved && (k.covered || !t.live.meets(k.wanted)) {
		return false
	}
	lanePasses := func(l *lane) bool {
		c := l.class
		return (c.mostCPUs() > safe || t.live.has(c.id) && (reserved || !k.covered && k.wanted.has(c.id))) && (st == byShares || t.fillsGuarantee(c.least.needs()))
	}
	passes := func(j *job) bool {
		short, ok := q.mayClaim(j)
		return ok && (short.team == nil || next.leaf.within(short.team) && next.demand().total(short.resource) > 0)
	}
	for {
		j := t.firstHopeful(end, lanePasses, passes)
		if j == nil {
			return false
		}
		if q.keepFor(j) {
			return true
		}
	}
}

// mayClaim reports whether a job that does not fit may get a claim. If it returns an allowance, then under that limit.
func (q *Queue) mayClaim(j *job) (allowance, bool) {
	k, c := &q.kept, j.claim
	if c != nil && c.awake && c.limit == nil || j.tried == k.version {
		return allowance{}, false
	}
	a := q.askFor(j, obeysAll)
	short, by := q.refusal(&a)
	switch {
	case by != nil:
		return allowance{}, false
	case short.team != nil && short.team != q.root:
		return short, !short.team.keeps(short.resource) && (c == nil || !c.awake)
	}
	return allowance{}, (j.late || k.failures < maxFailures) && !q.isCovered(j)
}

// keepFor gives j the claim that mayClaim allows, or stops other jobs for it. If it returns false, then mayClaim no
// longer allows one, or j is hopeless.
func (q *Queue) keepFor(j *job) bool {
	k := &q.kept
	short, _ := q.mayClaim(j)
	if j.claim != nil && !j.claim.awake {
		q.dropClaim(j.claim)
	}
	if q.isNever(j) {
		q.loseHope(j)
		return false
	}
	if q.stopFor(j) {
		return true
	}
	if short.team == nil && !q.hasUnclaimedRoom(j) {
		j.tried = k.version
		k.failures++
		return false
	}
	if j.claim != nil {
		q.dropClaim(j.claim)
	}
	version, failures := k.version, k.failures
	if q.renew(q.newClaim(j, short)) {
		return true
	}
	if k.version, k.failures = version, failures; q.contested { // the claims are as they were
		j.tried = version
		k.failures++
	}
	return false
}

// loseHope is giveUp for a job that may have a claim.
func (q *Queue) loseHope(j *job) {
	if j.claim != nil {
		q.dropClaim(j.claim)
	}
	q.giveUp(j)
}

// hasUnclaimedRoom reports whether j can do without the agents that other jobs have claimed, or wait to claim.
func (q *Queue) hasUnclaimedRoom(j *job) bool {
	k := &q.kept
	for _, l := range k.late[:min(len(k.late), maxFailures)] {
		if l == j {
			break
		}
		short := q.shortage(l.leaf, l.class, l.demand(), firm)
		if (l.claim == nil || l.claim.limit != nil) && (short.team == nil || short.team == q.root) && q.overlaps(j, l) {
			return false
		}
	}
	if len(k.onAgents) == 0 {
		return true
	}
	a := q.askFor(j, passesAll)
	a.empty, a.claim = true, &claim{rank: k.ranks + 1}
	return len(k.onAgents) < maxClaims && q.fits(&a)
}

// overlaps reports whether j and k can use the same agent.
func (q *Queue) overlaps(j, k *job) (both bool) {
	a := q.askFor(j, passesAll)
	a.empty = true
	q.eachAgent(&a, false, func(g *agent) bool {
		both = g.couldHold(j) && g.couldHold(k)
		return !both
	})
	return both
}

// isCovered reports whether jobs with claims compete for all agents that j can use.
func (q *Queue) isCovered(j *job) bool {
	return q.covers(j.class.match, j.leaf.reserver(), j.needs())
}

func (q *Queue) covers(m *match, reserver *team, needs vec) bool {
	if q.kept.gate != nil {
		return true
	}
	var buffer [8]vec
	rivals := buffer[:0]
	for _, c := range q.kept.onAgents {
		h := c.job
		if c.awake && (h.class.match == nil || h.class.match == m) && (reserver == nil || reserver == h.leaf.reserver()) {
			rivals = append(rivals, h.needs())
		}
	}
	return len(rivals) > 0 && !slices.ContainsFunc(q.sizes, func(s *size) bool {
		return s.total.holds(needs) && !slices.ContainsFunc(rivals, s.total.holds)
	})
}

// findWanted updates kept.covered and kept.wanted.
func (q *Queue) findWanted() {
	k := &q.kept
	if k.wantedAt == k.version {
		return
	}
	k.wantedAt, k.covered = k.version, q.covers(nil, nil, nil)
	clear(k.wanted)
	for _, c := range q.classes {
		if !k.covered && c != nil && len(c.lanes) > 0 && !q.covers(c.match, nil, c.least.needs()) {
			k.wanted.add(c.id)
		}
	}
}

// handOver gives the claim c to a job of the same role with a higher priority, if that job needs the room. It reports
// whether c is gone.
func (q *Queue) handOver(c *claim) bool {
	j := c.job
	c.outranked = false
	needsIt := func(u *job) bool {
		if u.priority <= j.priority || u.claim != nil && u.claim.awake && u.claim.limit == nil {
			return false
		}
		if c.limit != nil {
			return u.demand().total(c.resource) > 0
		}
		a := q.askFor(u, obeysAll)
		_, by := q.refusal(&a)
		short := q.shortage(u.leaf, u.class, u.demand(), firm)
		return (short.team == nil || short.team == q.root) && (by == c || q.overlaps(u, j))
	}
	u := j.leaf.firstHopeful(j, anyLane, needsIt)
	for ; u != nil && q.isNever(u); u = j.leaf.firstHopeful(j, anyLane, needsIt) {
		q.loseHope(u)
	}
	if u == nil {
		return false
	}
	if a := q.askFor(u, obeysAll); c.limit == nil && q.fits(&a) {
		q.kept.outranked = append(q.kept.outranked, c) // u starts in its turn, unless others take its room
		return false
	}
	q.dropClaim(c)
	if c.limit == nil && c.firm && c.binding {
		if u.claim != nil {
			q.dropClaim(u.claim)
		}
		d := &claim{job: u, rank: c.rank, awake: true, firm: true, stale: true, binding: true, outranked: true}
		u.passed = max(u.passed, j.passed)
		q.listClaim(d)
	}
	return true
}

// handOverClaims looks again at the claims that handOver has left as they are. It reports whether there is one.
func (q *Queue) handOverClaims() bool {
	k := &q.kept
	list := k.outranked
	k.outranked = nil
	changed := false
	for _, c := range list {
		changed = !c.isGone() && q.handOver(c) || changed
	}
	if !changed {
		k.outranked = nil
	}
	return changed
}
