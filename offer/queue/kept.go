package queue

import (
	"slices"

	"github.com/proffer-go/proffer/offer"
)

// This file keeps room for jobs that do not fit, so that later jobs can start, but cannot delay them for ever.

// kept has the claims of a queue.
type kept struct {
	onAgents  []*claim // by rank
	gate      *claim   // under Wait: the claim that lets no other job start
	loose     []*claim // the claims that were not firm when they were made
	doubtful  []*claim // claims under limits that need a look
	due       tree     // claims by the time of their next plan
	freed     []*agent // agents on which jobs have ended since the last look
	outranked []*claim
	again     bool // tendClaims has something to do
	ranks     int64

	version  uint64 // changes when a claim comes or goes
	failures int    // plans that other claims have prevented since then
	wanted   set    // the classes that can use an agent for which no claim competes,
	covered  bool   // or there is no such agent
	wantedAt uint64

	late     []*job // jobs that have waited for too long, in the order in which they were found
	reviewAt int64
}

// claim is the room that is kept for a job: on agents, or only under a limit.
//
// A claim is made when a job behind its job fits. Each Poll decides anew who has one, until such a job has started.
// From then on the claim is firm: it stays until its job starts.
type claim struct {
	job      *job
	rank     int64
	limit    *team // the role whose limit is too small for the job; nil for a claim on agents
	resource int   // of that limit

	firm      bool
	awake     bool // false: it is left from the last Poll, and only notices jobs that pass
	binding   bool // false: no estimates say when the job fits, and others may still pass it
	stale     bool // it needs a new plan
	eased     bool // jobs have ended since its plan, so spares may be too small
	outranked bool // a job of the same role with a higher priority has come
	attached  bool
	shared    bool       // it counts in roles.sharedLimits
	upsetAt   offer.Time // when a stop has last taken its room

	plan
	agents []*agent
	spares []allowance // what other jobs may still take of the quota, if they do not end in time
	lost   int         // for gather
	node   node        // in kept.due
}

const (
	// patience is how many jobs may pass a job that does not fit, if no estimates say when it can start.
	patience = 50
	// maxClaims limits the claims on agents, and maxFailures the plans that other claims prevent.
	maxClaims   = 64
	maxFailures = 8
)

func (c *claim) outranks(d *claim) bool {
	if (c.limit == nil) != (d.limit == nil) {
		return c.limit == nil
	}
	return c.rank < d.rank
}

// mayGet reports whether the plan of c may use g.
func (c *claim) mayGet(g *agent) bool { return g.claim == nil || g.claim == c || c.outranks(g.claim) }

func (c *claim) isGuaranteed() bool { return c.job.leaf.guarantor(c.job.demand()) != nil }

// isOverAfter reports whether a job that starts now is expected to end before the job of c can start.
func (c *claim) isOverAfter(now offer.Time, d demand) bool {
	return c.timed && d.takes() > 0 && now.Add(d.takes()) <= c.at
}

// keepsUnguaranteed reports whether room may be kept for a job that is not within a guarantee.
func (q *Queue) keepsUnguaranteed() bool {
	weak := func(c *claim) bool { return c.binding && !c.isGuaranteed() }
	return slices.ContainsFunc(q.kept.onAgents, weak) || q.sharedLimits > 0
}

// newClaim gives j a claim without a plan.
func (q *Queue) newClaim(j *job, short allowance) *claim {
	k := &q.kept
	k.ranks++
	c := &claim{job: j, rank: k.ranks, limit: short.team, resource: short.resource, awake: true, firm: j.late}
	c.firm = c.firm || c.limit != nil && c.limit.hasOneLeaf() // then no change of the order can take it away
	q.listClaim(c)
	return c
}

func (q *Queue) listClaim(c *claim) {
	k, j := &q.kept, c.job
	j.claim, j.leaf.holders, c.node.job = c, append(j.leaf.holders, c), j
	if c.limit == nil {
		at := slices.IndexFunc(k.onAgents, c.outranks)
		if at < 0 {
			at = len(k.onAgents)
		}
		k.onAgents = slices.Insert(k.onAgents, at, c)
	} else if c.limit.keepers = append(c.limit.keepers, c); !c.firm || !c.limit.hasOneLeaf() {
		c.shared = true
		q.sharedLimits++
	}
	if !c.firm {
		k.loose = append(k.loose, c)
	}
	k.version++
	k.failures = 0
}

// shareLimit is called when the limit of t gets a second user. Claims that were firm only because there was no other
// are decided anew.
func (q *Queue) shareLimit(t *team) {
	for _, c := range t.keepers {
		if c.shared {
			continue
		}
		c.shared = true
		q.sharedLimits++
		if c.firm = c.job.passed >= patience || c.job.passed > 0 && q.cfg.Behind == Backfill; !c.firm {
			q.kept.loose = append(q.kept.loose, c)
		}
	}
}

func (t *team) hasOneLeaf() bool { return len(t.kids) == 1 && t.leaf != nil }

func remove(list []*claim, c *claim) []*claim {
	return slices.DeleteFunc(list, func(d *claim) bool { return d == c })
}

// isGone reports whether c was dropped.
func (c *claim) isGone() bool { return c.job.claim != c }

func (q *Queue) dropClaim(c *claim) {
	k, j := &q.kept, c.job
	q.detach(c)
	j.claim, j.leaf.holders = nil, remove(j.leaf.holders, c)
	if c.limit == nil {
		k.onAgents = remove(k.onAgents, c)
	} else if c.limit.keepers = remove(c.limit.keepers, c); c.shared {
		q.sharedLimits--
	}
	k.version++
	k.failures, k.again = 0, true
}

// attach puts the plan of c into effect.
func (q *Queue) attach(c *claim) {
	for _, g := range c.agents {
		g.claim = c
	}
	for _, k := range c.spares {
		if !slices.Contains(k.team.claims, c) {
			k.team.claims = append(k.team.claims, c)
		}
	}
	if c.limit == nil && q.cfg.Behind == Wait {
		q.kept.gate = c
	}
	if c.node.key = (key{int64(c.until), c.rank}); c.binding {
		q.kept.due.insert(&c.node)
	}
	c.attached = true
	q.search.found = nil
}

// detach undoes attach.
func (q *Queue) detach(c *claim) {
	if !c.attached {
		return
	}
	for _, g := range c.agents {
		if g.claim = nil; c.binding {
			q.opened(g)
		}
	}
	for _, k := range c.spares {
		k.team.claims = remove(k.team.claims, c)
	}
	if len(c.spares) > 0 {
		q.ease(c.job.leaf)
	}
	if q.kept.gate == c {
		q.kept.gate = nil
	}
	if c.binding {
		q.kept.due.remove(&c.node)
	}
	c.agents, c.spares, c.attached = c.agents[:0], c.spares[:0], false
	q.search.pass++
}

// doubt records that c needs a new plan.
func (q *Queue) doubt(c *claim) {
	if !c.stale && c.limit != nil {
		q.kept.doubtful = append(q.kept.doubtful, c)
	}
	c.stale, q.kept.again = true, true
}

// doubtClaims records that all claims need new plans.
func (q *Queue) doubtClaims() {
	q.doubts++
	q.kept.version++
	q.kept.failures = 0
}

// eachClaim calls do for all claims. do must not add or drop one.
func (q *Queue) eachClaim(do func(*claim)) {
	for _, t := range q.leaves {
		for _, c := range t.holders {
			do(c)
		}
	}
}

// suspendClaims begins a Poll: it suspends the claims that are not firm, and finds those whose plans are outdated.
func (q *Queue) suspendClaims() {
	k := &q.kept
	k.again = true
	k.loose = slices.DeleteFunc(k.loose, func(c *claim) bool { return c.firm || c.isGone() })
	for _, c := range k.loose {
		q.detach(c)
		c.awake, c.binding, c.plan = false, false, plan{}
		k.version++
		k.failures = 0
	}
	for _, c := range k.loose {
		if a := q.askFor(c.job, passesAll); q.fits(&a) {
			q.dropClaim(c) // no job passes one that fits
		}
	}
	if q.doubts > 0 {
		q.doubts = 0
		q.eachClaim(func(c *claim) {
			c.possible = 0
			q.doubt(c)
		})
	}
	for n := k.due.first; n != nil && offer.Time(n.key[0]) <= q.now; n = n.next() {
		q.doubt(n.job.claim)
	}
}

// dropSuspended ends a Poll.
func (q *Queue) dropSuspended() {
	for _, c := range q.kept.loose {
		if !c.awake && !c.isGone() {
			q.dropClaim(c)
		}
	}
}

// tendClaims starts the jobs whose kept room is free, and renews the plans of the others.
func (q *Queue) tendClaims() {
	k := &q.kept
	for k.again {
		k.again = false
		q.lookAtFreed()
		var buffer [maxClaims]*claim
		for _, c := range append(buffer[:0], k.onAgents...) {
			q.tend(c)
		}
		for i := 0; i < len(k.doubtful); i++ {
			q.tend(k.doubtful[i])
		}
		k.doubtful = k.doubtful[:0]
		q.tendLate()
	}
}

func (q *Queue) tend(c *claim) {
	j := c.job
	switch {
	case c.isGone():
		return
	case !c.awake && !c.firm:
		c.stale = false
		return
	case !c.awake:
		if c.limit == nil && q.isCovered(j) || c.limit != nil && c.limit.keeps(c.resource) {
			q.dropClaim(c)
			return
		}
		c.awake, c.stale = true, true
		q.kept.version++
	}
	if c.outranked && q.handOver(c) {
		return
	}
	if c.limit == nil && c.binding && q.startIfFits(j) {
		return
	}
	if c.stale || c.eased && q.isTight(c) {
		was := c.binding
		if q.renew(c) && c.binding && !was { // from now on, no search finds its job
			q.kept.again = true
		}
	}
}

// startIfFits starts j out of turn, if it fits.
func (q *Queue) startIfFits(j *job) bool {
	q.reindex()
	if !q.probe(j.class, j.demand(), false) && !j.leaf.mayUseReservations(j.needs()) {
		return false
	}
	a := q.askFor(j, obeysAll)
	if !q.fits(&a) {
		return false
	}
	q.start(a)
	return true
}

// keeps reports whether a part of the limit of t is kept for a job.
func (t *team) keeps(resource int) bool {
	return slices.ContainsFunc(t.keepers, func(c *claim) bool { return c.awake && c.resource == resource })
}

// isTight reports whether the spares of c allow other jobs less than the guarantees do.
func (q *Queue) isTight(c *claim) bool {
	return slices.ContainsFunc(c.spares, func(k allowance) bool {
		return k.team == q.root && k.amount < q.free[firm].get(k.resource)-q.root.below[firm].get(k.resource)
	})
}
