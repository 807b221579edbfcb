package queue

import (
	"iter"
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/tree"
	"github.com/proffer-go/proffer/offer/queue/internal/vector"
)

// stopSearch looks for the running jobs that one rule lets a waiting job stop, so that it can start.
type stopSearch struct {
	*trial
	rule    Reclaim
	sources []victim // the leaves whose jobs may be stopped
	cross   bool     // a job may be stopped although its role then holds less than its guarantee

	// For Explain: also look at the jobs that are too young, or protected. It sets found if there is a job to stop.
	young, protected, explains, found bool

	// The jobs are tried agent by agent. Those of an agent count only when together they make room for a member.
	open    *agent // the agent whose pending jobs are lifted
	sure    int    // the number of lifts that count
	sureFit int

	chosen []*run // the result, with the jobs that are being stopped already
	slots  []slot
}

// victim is a job that may be stopped, or a leaf with such jobs.
type victim struct {
	run   *run
	leaf  *team
	side  *team   // the team above leaf where its branch leaves that of the waiting job
	share float64 // the share that the waiting job's branch would have
}

// maxDisplaced is how often stops may take room that is kept for another job. Then they leave its agents alone.
const maxDisplaced = 10

// run does the search for j. It leaves all books as they were.
func (h *stopSearch) run(q *Queue, j *job) outcome {
	h.findSources(q, j)
	if len(h.sources) == 0 {
		return noRoom
	}
	h.trial = q.newTrial(j, func(g *agent) bool {
		c := g.claim
		return !g.isDown(q.now, q.now, j.demand().takes()) && (c == nil || c.job.displaced < maxDisplaced || c.job == j || h.rule == ForGuarantees)
	}, true)
	h.books = true
	defer h.putBack(0)
	if h.done() {
		return noNeed
	}
	quota := h.short().team != nil
	for _, r := range q.stops.stopping {
		if quota || r.hasLeft() && h.isOnUsable(r) {
			h.lift(r)
		}
	}
	h.commit()
	h.eachVictim(func() bool { return h.fit >= j.count() }, h.tryOnAgents)
	h.close()
	if h.fit < j.count() {
		return noRoom
	}
	h.eachVictim(h.done, h.tryForQuota)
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
	a := q.queryFor(j, passesAll)
	a.among = h.seen
	if !q.fits(&a) {
		return noRoom
	}
	h.slots = slices.Clone(q.search.slots)
	return madeRoom
}

// hasLeft reports whether a part of the room of a stopping job is promised to no other job.
func (r *run) hasLeft() bool {
	return slices.ContainsFunc(r.places, func(p place) bool {
		return slices.ContainsFunc(p.left, func(p part) bool { return p.amount > 0 })
	})
}

// findSources finds the leaves whose jobs the rule lets j stop.
func (h *stopSearch) findSources(q *Queue, j *job) {
	h.sources = q.sources[:0]
	defer func() { q.sources = h.sources }()
	from := j.leaf
	switch h.rule {
	case ForPriority:
		if first := from.victims.First; h.explains || first != nil && first.Item.priority < j.priority {
			h.sources = append(h.sources, victim{leaf: from, side: from})
		}
		return
	case ForGuarantees:
		from = from.guarantor(j.demand())
	}
	for mine := from; mine != nil && mine != q.root; mine = mine.parent {
		share := 0.0
		if h.rule == ForShares && len(mine.parent.kids) > 1 {
			share = q.shareWith(mine, j.demand(), 1)
		}
		q.stops.steps += len(mine.parent.kids) / 16
		for _, side := range mine.parent.kids {
			if side == mine || h.rule == ForShares && (side.plain <= mine.plain || side.plain < share) {
				continue
			}
			if mine.stoppedAt == q.input && slices.Contains(mine.stoppedBy, side) {
				continue // two roles do not take turns
			}
			side.eachBelow(func(t *team) bool {
				if t.victims.First != nil || h.explains && len(t.runs) > 0 {
					h.sources = append(h.sources, victim{leaf: t, side: side, share: share})
					q.stops.steps++
				}
				return h.rule != ForGuarantees || t.guarantee == nil || t.exceedsGuarantee()
			})
		}
	}
}

func (t *team) exceedsGuarantee() bool {
	for r, amount := range t.guarantee {
		if amount > 0 && t.use(r) > amount {
			return true
		}
	}
	return false
}

// eachVictim calls try for the jobs of the sources, the one to stop first first, until done returns true. Under
// ForGuarantees it goes through them again, with cross set.
func (h *stopSearch) eachVictim(done func() bool, try func(victim)) {
	for _, h.cross = range []bool{false, true} {
		if done() || h.cross && h.rule != ForGuarantees {
			return
		}
		for v := range h.victims() {
			h.q.stops.steps++
			if h.rule == ForPriority && v.run.job.priority >= h.job.priority {
				break
			}
			if v.run.job.spared == h.q.input {
				if v.run.fresh {
					h.q.stops.retry = h.q.now.Add(retryAfter)
				}
				continue
			}
			if !v.run.lifted {
				try(v)
				if done() {
					return
				}
			}
		}
	}
}

func (h *stopSearch) victims() iter.Seq[victim] {
	if h.explains {
		var list []victim
		for _, v := range h.sources {
			for _, k := range v.leaf.runs {
				v.run = k.run
				young := h.q.cfg.MinRun > 0 && v.run.since.Add(h.q.cfg.MinRun) > h.q.now
				if !v.run.stopping && (h.young || !young) && (h.protected || !v.run.job.class.protected) {
					list = append(list, v)
				}
			}
		}
		slices.SortFunc(list, func(v, w victim) int {
			a, b := v.run.victimKey(), w.run.victimKey()
			return slices.Compare(a[:], b[:])
		})
		return slices.Values(list)
	}
	return func(yield func(victim) bool) {
		cursors := h.q.cursors[:0]
		for i, v := range h.sources {
			cursors = append(cursors, cursor{v.leaf.victims.First, i})
		}
		h.q.cursors = cursors
		next := tree.NewHeap(cursors, func(a, b *cursor) bool { return a.node.Key.Before(&b.node.Key) })
		for len(next.Items) > 0 {
			c := &next.Items[0]
			v := h.sources[c.source]
			v.run = c.node.Item.run
			if !yield(v) {
				return
			}
			c.node = c.node.Next()
			if c.node == nil {
				next.Pop()
			} else {
				next.Sink(0)
			}
		}
	}
}

// cursor is the next job of a source.
type cursor struct {
	node   *node
	source int
}

// may reports whether the rule allows to stop v in addition to the lifted jobs.
func (h *stopSearch) may(v victim) bool {
	d := v.run.job.demand()
	if h.rule == ForShares && (v.run.wasLate || h.q.shareWith(v.side, d, -1) < v.share) {
		return false
	}
	for t := v.leaf; t != v.side.parent; t = t.parent {
		if t.guarantee != nil && h.rule == ForGuarantees && !t.exceedsGuarantee() {
			return false
		}
		for r, amount := range t.guarantee {
			if total := d.total(r); !h.cross && amount > 0 && total > 0 && t.use(r)-total < amount {
				return false
			}
		}
	}
	h.found = true
	return true
}

// commit lets all lifts count.
func (h *stopSearch) commit() {
	h.sure, h.sureFit = len(h.lifted), h.fit
	if h.open != nil {
		h.open.trial.pending = nil
	}
}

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
		h.q.stops.steps++
		if !v.run.lifted && h.may(v) {
			h.lift(v.run)
		}
	}
}

// tryOnAgents looks whether v makes room on one of its agents, together with the jobs that are pending there.
func (h *stopSearch) tryOnAgents(v victim) {
	for i := range v.run.places {
		g := v.run.places[i].agent
		if !h.mayUse(g) {
			continue
		}
		if h.open != g {
			if len(g.trial.pending) == 0 && !h.may(v) {
				return
			}
			h.reopen(g)
		}
		if !v.run.lifted && h.lacks(g, v.run.job) {
			h.add(g, v)
		}
		if h.fit > h.sureFit {
			h.commit()
			return
		}
	}
}

// add lifts v as one more pending job of g. If the rule allows no more, it tries v in place of the smaller ones.
func (h *stopSearch) add(g *agent, v victim) {
	if h.may(v) {
		h.lift(v.run)
		g.trial.pending = append(g.trial.pending, v)
		return
	}
	last := len(h.lifted) - 1
	if last < h.sure || h.lifted[last].job.demand().atLeast(v.run.job.demand(), false) {
		return
	}
	h.close()
	if !h.may(v) {
		return
	}
	h.lift(v.run)
	h.open = g
	for _, w := range g.trial.pending {
		if h.fit == h.sureFit && !w.run.lifted && h.may(w) {
			h.lift(w.run)
		}
	}
	if h.fit == h.sureFit {
		h.close()
	}
}

// lacks reports whether k holds a resource that g lacks for one more member.
func (h *stopSearch) lacks(g *agent, k *job) bool {
	j := h.job
	for r, need := range j.needs() {
		if need == 0 || k.needs().At(r) == 0 {
			continue
		}
		reserved, open := g.usable(&g.room, j.leaf, r)
		if reserved+open < vector.Times(need, g.trial.units+1) || r == gpus && j.class.gpus != noDevices && g.deviceUnits(&g.room, need) <= g.trial.units {
			return true
		}
	}
	return false
}

// tryForQuota lifts v if it holds something of an allowance that is too small.
func (h *stopSearch) tryForQuota(v victim) {
	j, k := h.job, v.run.job
	var buffer [4]allowance
	for r, need := range j.needs() {
		if need == 0 || k.needs().At(r) == 0 {
			continue
		}
		for _, a := range h.q.allowances(buffer[:0], j.leaf, r, h.q.isBound(j.class), firm) {
			if a.amount < j.demand().total(r) && k.leaf.within(a.team) && h.may(v) {
				h.lift(v.run)
				return
			}
		}
	}
}
