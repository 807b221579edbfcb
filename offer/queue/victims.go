package queue

import (
	"iter"
	"slices"
)

// stopSearch looks for the running jobs that one rule lets a waiting job stop, so that it can start. It changes nothing.
type stopSearch struct {
	*trial
	rule       Reclaim
	farthest   reach
	gone       []*run // jobs that it treats as ended
	inPlaceOf  []*run // it uses the guarantee of these jobs; see preferBorrowers
	within     *set   // the agents that it may use; nil: all
	inTurn     bool   // it tries the starts of this Poll like all others
	skipsFresh bool   // it leaves out the starts of this Poll

	sources    []source
	sourceOf   map[*team]*source
	displacers map[JobID]bool // see yields
	taken      map[JobID]int  // how often the waiting job has taken the room of others
	cross      bool           // a job may be stopped although one of its roles then holds less than its guarantee
	lastResort bool           // it may take room on which a job insists
	postponed  []victim       // jobs that are old enough for MinRun, but safe for some more time

	// The jobs are tried agent by agent. Those of an agent count only when together they make room for a member.
	open    *agent // the agent whose pending jobs are lifted
	sure    int    // the number of lifts that count
	sureFit int

	reach            reach  // how far the search has gone
	chosen           []*run // the result, with the jobs that are leaving already
	slots            []slot
	found            bool // the rule allows to stop some job
	spared           bool // it has left room alone on which a job insists
	liftedFresh      bool // it has lifted a start of this Poll before its turn
	metFresh         bool // it has tried a start of this Poll that MinRun will protect
	sparedFresh      bool // it has left out a start of this Poll that the next Poll could stop
	postponedBriefly bool // it has met a job that is safe only at this very time
	steps            int
}

// reach says which jobs a search tries, besides those of a lower value.
type reach uint8

const (
	ripeJobs      reach = iota // those that may be stopped now
	youngJobs                  // those that may be stopped later
	protectedJobs              // only for Why
)

// outcome is the result of a search.
type outcome uint8

const (
	noRoom   outcome = iota
	madeRoom         // or it is on its way
	noNeed           // the job does not wait for running jobs
)

// run does the search for j.
func (h *stopSearch) run(q *Queue, j *job) outcome {
	h.findSources(q, j)
	if len(h.sources) == 0 {
		return noRoom
	}
	h.displacers, h.taken = q.stops.yields.displacers(j.id), q.stops.yields.from[j.id]
	h.steps += len(h.displacers)
	passes := func(c *claim) bool { return !h.spares(c.insistsAgainst(j)) }
	result := h.search(q, j, passes)
	if result == noRoom && h.rule == ForGuarantees && h.spared {
		h.lastResort, h.chosen = true, nil
		result = h.search(q, j, passes)
	}
	if result != noNeed || h.rule != ForGuarantees || h.inPlaceOf != nil {
		return result
	}
	// The job fits, but perhaps only in room that is kept for another one. Borrowers must not hold up its guarantee.
	a := q.queryIn(freeAgents, j, obeysAll)
	if q.fits(&a) || q.search.blocker == nil {
		return noNeed
	}
	hasBorrower := func(g *agent) bool {
		return slices.ContainsFunc(g.places, func(p *place) bool { return p.run.borrowsFrom(j.leaf) })
	}
	if slices.ContainsFunc(q.search.blocker.agents, hasBorrower) || h.search(q, j, func(c *claim) bool { return !a.obeys(c) }) == madeRoom {
		h.chosen, h.reach = nil, ripeJobs // the kept room is cheaper than a stop
		return h.place(nil)
	}
	return noNeed
}

// search is run for the agents without a claim, and those whose claim passes.
func (h *stopSearch) search(q *Queue, j *job, passes func(*claim) bool) outcome {
	h.trial = q.newTrial(j, func(g *agent) bool {
		if h.within != nil && !h.within.Has(g.index) {
			return false
		}
		return !g.isDown(q.now, q.now, j.demand().takes()) && (g.claim == nil || passes(g.claim))
	}, true)
	h.books, h.cross, h.reach, h.postponed, h.open = true, false, ripeJobs, nil, nil
	defer h.putBack(0)
	for _, r := range h.gone {
		h.lift(r)
	}
	if h.hasRoom() { // no job is stopped only for its worker
		return noNeed
	}
	for r := range q.stops.withLeftovers {
		if h.fit >= j.count() {
			break
		}
		if r.state == stopping && h.isOnUsable(r) {
			h.lift(r)
		}
	}
	h.commit()
	leftovers := h.sure
	if h.rule != ForGuarantees {
		h.try(h.ripe)
	} else if !h.try(h.freshThenRipe) {
		h.cross = true
		h.putBack(leftovers)
		h.commit()
		for _, g := range h.seen {
			g.trial.pending = nil
		}
		h.try(h.freshThenRipe)
	}
	for !h.done() && h.reach < h.farthest {
		h.reach++
		h.tryMore()
	}
	if !h.done() {
		return noRoom
	}
	for _, r := range slices.Backward(h.lifted) { // spare the jobs that are not needed
		h.move(r, -1)
		if !h.done() {
			h.move(r, 1)
			h.chosen = append(h.chosen, r)
		}
	}
	slices.Reverse(h.chosen)
	return h.place(h.seen)
}

// place finds the slots of the job among some agents, or among all.
func (h *stopSearch) place(among []*agent) outcome {
	a := h.q.queryIn(freeAgents, h.job, passesAll)
	a.among, a.crews = among, h.q.cfg.Pull
	if !h.q.fits(&a) {
		return noRoom
	}
	h.slots = slices.Clone(h.q.search.slots)
	return madeRoom
}

// tryMore tries the jobs that h.reach adds.
func (h *stopSearch) tryMore() {
	s := &h.q.stops
	if h.reach == protectedJobs {
		h.try(h.listedIn(&s.protected))
		return
	}
	for _, r := range s.leaving {
		if r.state == marked && (h.quota || (r.hasLeft() || h.q.cfg.Pull) && h.isOnUsable(r)) {
			h.lift(r)
		}
	}
	h.commit()
	if !h.try(slices.Values(h.postponed)) {
		h.try(h.listedIn(&s.young)) // the oldest first, so that the wait is short
	}
}

// try lifts jobs of list: first for room on the agents, then for quota. It reports whether the job fits.
func (h *stopSearch) try(list iter.Seq[victim]) bool {
	if h.fit < h.job.count() {
		for v := range list {
			if h.isCandidate(v) && h.tryOnAgents(v) && h.fit >= h.job.count() {
				break
			}
		}
		h.close()
	}
	if h.room >= h.job.count() && !h.hasRoom() {
		for v := range list {
			if h.isCandidate(v) && h.tryForQuota(v) && h.hasRoom() {
				break
			}
		}
		h.commit()
	}
	return h.done()
}

// isCandidate reports whether the search may try v at its present reach.
func (h *stopSearch) isCandidate(v victim) bool {
	r, q := v.run, h.q
	h.steps++
	if r.lifted || r.state != running || r.fresh && h.skipsFresh {
		return false
	}
	h.metFresh = h.metFresh || r.fresh && q.cfg.MinRun > 0
	if h.reach > ripeJobs {
		return true
	}
	briefly := q.stops.hasJustArrived(r)
	if briefly || r.wouldBreakPromise() || h.rule == ForShares && r.safety != nil {
		h.postponed, h.postponedBriefly = append(h.postponed, v), h.postponedBriefly || briefly
		return false
	}
	return true
}

// commit lets all lifts count.
func (h *stopSearch) commit() { h.sure, h.sureFit = len(h.lifted), h.fit }

// close puts the jobs back that do not count.
func (h *stopSearch) close() {
	h.putBack(h.sure)
	h.open = nil
}

// reopen lifts the pending jobs of g.
func (h *stopSearch) reopen(g *agent) {
	h.close()
	h.open = g
	for _, v := range g.trial.pending {
		h.steps++
		if !v.run.lifted && h.may(v, &g.trial.lacked) {
			h.lift(v.run)
		}
	}
}

// tryOnAgents reports whether v makes room on one of its agents, together with the jobs that are pending there.
func (h *stopSearch) tryOnAgents(v victim) bool {
	for i := range v.run.places {
		g := v.run.places[i].agent
		if h.open != g {
			h.close()
			if h.rule != ForGuarantees && !h.may(v, nil) {
				return false
			}
			if !h.mayUse(g) || !h.lacks(g, v.run.job) {
				continue
			}
			h.reopen(g)
		}
		if !v.run.lifted && h.lacks(g, v.run.job) {
			h.add(g, v)
		}
		if h.fit > h.sureFit {
			h.commit()
			return true
		}
	}
	return false
}

// add lifts v as one more pending job of g. If the rule allows no more, it tries v in place of the smaller ones.
func (h *stopSearch) add(g *agent, v victim) {
	lacked := &g.trial.lacked
	if h.may(v, lacked) {
		h.lift(v.run)
		g.trial.pending = append(g.trial.pending, v)
		return
	}
	last := len(h.lifted) - 1
	if last < h.sure || h.lifted[last].job.demand().atLeast(v.run.job.demand(), false) {
		return
	}
	h.close()
	if !h.may(v, lacked) {
		return
	}
	h.lift(v.run)
	h.open = g
	for _, w := range g.trial.pending {
		switch {
		case h.fit != h.sureFit || w.run.lifted:
		case w.run.fresh && !v.run.fresh: // v must not be stopped because of a start that is then taken back
			h.sparedFresh = true
		case h.may(w, lacked):
			h.lift(w.run)
		}
	}
	if h.fit == h.sureFit {
		h.close()
	}
}

// lacks reports whether k holds a resource that g lacks for one more member. It adds all such resources to g.trial.lacked.
func (h *stopSearch) lacks(g *agent, k *job) (helps bool) {
	j := h.job
	if j.class.apart && g.trial.room > 0 {
		return false
	}
	for r, need := range j.needs() {
		if need > 0 && g.isShortOf(&g.room, j, r, g.trial.units+1) {
			g.trial.lacked.add(r)
			helps = helps || k.needs().At(r) > 0
		}
	}
	return helps
}

// tryForQuota lifts v if it holds something of an allowance that is too small, and reports whether it did.
func (h *stopSearch) tryForQuota(v victim) bool {
	j, k := h.job, v.run.job
	var buffer [4]allowance
	var lacked resourceSet
	for r, need := range j.needs() {
		if need == 0 || k.needs().At(r) == 0 {
			continue
		}
		for _, a := range h.q.allowances(buffer[:0], j.leaf, r, h.q.isBound(j.class), firm) {
			if a.amount < j.demand().total(r) && k.leaf.within(a.team) && (!a.guarantee || h.q.isBound(k.class)) {
				lacked.add(r)
			}
		}
	}
	helps := lacked != resourceSet{} && h.may(v, &lacked)
	if helps {
		h.lift(v.run)
	}
	return helps
}
