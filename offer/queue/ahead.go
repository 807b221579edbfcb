package queue

import "math"

// This file decides which jobs get claims.

// keepAhead is called before j starts. It gives a claim to the first job before j that has none and may have one, and
// reports whether it found one.
func (k *keeper) keepAhead(j *job, st stage) (found bool) {
	q, top := k.q, k.q.root
	if q.cfg.Behind == Pass {
		return false
	}
	k.findWanted()
	if k.covered && q.reservers == 0 { // only claims under limits are left
		top = j.leaf.topLimit()
		if top == nil || top.hasOneLeaf() && q.nearLimit(j.leaf) == huge {
			return false
		}
	}
	k.findRivals(j)
	for s := byGuarantees; s <= st && !found; s++ {
		if s == byGuarantees && q.root.needy == 0 {
			continue
		}
		q.settle()
		top.eachLeaf(s == byGuarantees && top == q.root, func(t *team) bool {
			if t == j.leaf && s == st {
				found = k.keepInRole(t, s, j, j)
				return false
			}
			found = k.keepInRole(t, s, nil, j)
			return !found
		})
	}
	return found
}

// manyMatches is the number of different constraints from which only rivals get claims on agents.
const manyMatches = 16

// findRivals finds the classes whose jobs may get claims on agents because j passes them. If jobs have many different
// constraints, these are only the classes that may use an agent of j. Otherwise each start would make claims for
// jobs on unrelated hosts, and none would be left for the jobs that are really passed.
func (k *keeper) findRivals(j *job) {
	q := k.q
	if q.constraints <= manyMatches || q.cfg.Behind == Wait {
		k.rivals.Fill(len(q.classes))
		return
	}
	clear(k.rivals)
	a := q.queryFor(j, obeysAll)
	q.fits(&a)
	for _, s := range q.choose(&a) {
		for _, m := range s.agent.matches {
			for _, c := range m.classes {
				k.rivals.Add(c.id)
			}
		}
		for id := range q.wide.Outside(k.rivals) {
			if q.classes[id].match.admits(s.agent) {
				k.rivals.Add(id)
			}
		}
	}
}

// keepInRole is keepAhead for the jobs of leaf t that come before end. None of them fits, and next does.
func (k *keeper) keepInRole(t *team, st stage, end, next *job) bool {
	safe, reserved := int64(huge), k.q.hasReservations(t)
	if top := next.leaf.topLimit(); top != nil && t.within(top) {
		safe = k.q.nearLimit(t)
	}
	if safe == huge && (!t.live.Meets(k.rivals) || !reserved && (k.covered || !t.live.Meets(k.wanted))) {
		return false
	}
	lanePasses := func(l *lane) bool {
		c := l.class
		mayKeepAgents := t.live.Has(c.id) && k.rivals.Has(c.id) && (reserved || !k.covered && k.wanted.Has(c.id))
		return (mayKeepAgents || c.mostCPUs() > safe) && (st == byShares || t.fillsGuarantee(c.least.needs()))
	}
	passes := func(j *job) bool {
		short, ok := k.mayClaim(j)
		if short.team == nil {
			return ok && k.rivals.Has(j.class.id)
		}
		return ok && next.leaf.within(short.team) && next.demand().total(short.resource) > 0
	}
	for safe < huge || k.failures < maxFailures || len(k.late) > 0 {
		lanes := t.lanes
		if safe == huge {
			lanes = k.q.lanesIn(t, k.rivals)
		}
		j := firstHopeful(lanes, end, lanePasses, passes)
		if j == nil || k.keepFor(j) {
			return j != nil
		}
	}
	return false
}

// mayClaim reports whether a job that does not fit may get a claim. If it returns an allowance, then under that limit.
func (k *keeper) mayClaim(j *job) (allowance, bool) {
	if j.claim.keepsAgents() || j.tried == k.version {
		return allowance{}, false
	}
	a := k.q.queryFor(j, obeysAll)
	short, by := k.q.refusal(&a)
	switch {
	case by != nil:
		return allowance{}, false
	case short.isLimit():
		return short, !short.team.keeps(short.resource) && !j.claim.isAwake()
	}
	return allowance{}, (j.late || k.failures < maxFailures) && !k.isCovered(j)
}

// keepFor gives j the claim that mayClaim allows, or stops other jobs for it. If it returns false, then mayClaim no
// longer allows one, or j is hopeless.
func (k *keeper) keepFor(j *job) bool {
	short, _ := k.mayClaim(j)
	if !j.claim.isAwake() {
		k.drop(j.claim)
	}
	if k.q.isNever(j) {
		k.giveUp(j)
		return false
	}
	if k.q.stops.stopFor(j) {
		return true
	}
	if short.team == nil && !k.hasUnclaimedRoom(j) {
		j.tried, k.failures = k.version, k.failures+1
		return false
	}
	k.drop(j.claim)
	version, failures := k.version, k.failures
	if k.renew(k.newClaim(j, short)) {
		return true
	}
	k.version, k.failures = version, failures // the claims are as they were
	if k.contested {
		j.tried, k.failures = version, failures+1
	}
	return false
}

// hasUnclaimedRoom reports whether j can do without the agents that other jobs have claimed, or wait to claim.
func (k *keeper) hasUnclaimedRoom(j *job) bool {
	for _, l := range k.late[:min(len(k.late), maxFailures)] {
		if l == j {
			break
		}
		if (l.claim == nil || l.claim.place != onAgents) && !k.q.shortageOf(l).isLimit() && k.q.overlaps(j, l) {
			return false
		}
	}
	a := k.q.queryIn(emptyAgents, j, passesAll)
	a.claim = &claim{rank: k.ranks + 1}
	return len(k.onAgents) == 0 || len(k.onAgents) < maxClaims && k.q.fits(&a)
}

// overlaps reports whether j and k can use the same agent.
func (q *Queue) overlaps(j, k *job) (both bool) {
	a := q.queryIn(emptyAgents, j, passesAll)
	q.eachAgent(&a, false, func(g *agent) bool {
		both = g.couldHold(j) && g.couldHold(k)
		return !both
	})
	return both
}

// contestedSizes returns the sizes of agents that the claims compete for, as a job with this match and reserver sees it.
func (k *keeper) contestedSizes(m *match, reserver *team) set {
	k.rivalSizes = k.rivalSizes[:0]
	for _, c := range k.onAgents {
		h := c.job
		if c.isAwake() && (h.class.match == nil || h.class.match == m) && (reserver == nil || reserver == h.leaf.reserver()) {
			k.rivalSizes.Join(k.sizesOf(c))
		}
	}
	return k.rivalSizes
}

// isCovered reports whether jobs with claims compete for all agents that j can use.
func (k *keeper) isCovered(j *job) bool {
	contested := k.contestedSizes(j.class.match, j.leaf.reserver())
	if k.barrier != nil || contested.IsEmpty() {
		return k.barrier != nil
	}
	for i := range k.q.sizesFor(j.class).Outside(contested) {
		if k.q.sizes[i].total.Holds(j.needs()) {
			return false
		}
	}
	return true
}

// findWanted updates covered and wanted.
func (k *keeper) findWanted() {
	if k.wantedAt == k.version {
		return
	}
	contested := k.contestedSizes(nil, nil)
	k.wantedAt, k.covered = k.version, k.barrier != nil || contested.CountCommon(contested) == len(k.q.sizes)
	k.wanted.Fill(len(k.q.classes))
	if k.covered || contested.IsEmpty() {
		return
	}
	for id, c := range k.q.classes {
		if c == nil || len(c.lanes) == 0 || k.q.sizesFor(c).IsWithin(contested) {
			k.wanted.Remove(id)
		}
	}
}

// handOver gives the claim c to a job of the same role with a higher priority, if that job needs the room. It reports
// whether c is gone.
func (k *keeper) handOver(c *claim) bool {
	q, j := k.q, c.job
	c.rival = j.priority
	needsIt := func(u *job) bool {
		if u.priority <= j.priority || u.claim.keepsAgents() {
			return false
		}
		if c.place != onAgents {
			return u.demand().total(c.resource) > 0
		}
		a := q.queryFor(u, obeysAll)
		_, by := q.refusal(&a)
		return !q.shortageOf(u).isLimit() && (by == c || q.overlaps(u, j))
	}
	u := firstHopeful(j.leaf.lanes, j, anyLane, needsIt)
	for ; u != nil && q.isNever(u); u = firstHopeful(j.leaf.lanes, j, anyLane, needsIt) {
		k.giveUp(u)
	}
	if u == nil {
		return false
	}
	if c.place == onAgents && q.fitsNow(u, obeysAll) {
		k.outranked = append(k.outranked, c) // u starts in its turn, unless others take its room
		return false
	}
	inherits := c.place == onAgents && c.isFirm() && c.isBinding()
	k.drop(c)
	if inherits {
		k.drop(u.claim)
		u.passed = max(u.passed, j.passed)
		k.list(&claim{job: u, rank: c.rank, state: claimFirm, force: binds, freshness: planStale, rival: math.MaxInt})
	}
	return true
}

// handOverAgain looks again at the claims that handOver has left as they are. It reports whether one of them is gone.
func (k *keeper) handOverAgain() (changed bool) {
	list := k.outranked
	k.outranked = nil
	for _, c := range list {
		changed = c.state != claimDropped && k.handOver(c) || changed
	}
	if !changed {
		k.outranked = nil
	}
	return changed
}
