package queue

import (
	"iter"
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/tree"
)

// This file lists the running jobs that a stop search tries, in their order.

// source is a leaf whose jobs a rule may let the waiting job stop.
type source struct {
	leaf       *team
	side, mine *team   // where the paths of leaf and of the waiting job part
	owner      *team   // ForGuarantees: the highest role up to mine within whose guarantee the waiting job is
	share      float64 // ForShares: the share of mine with the waiting job
	level      int     // 0 if mine is the leaf of the waiting job, 1 for the role above it, and so on

	next   *node      // its next job
	shares [2]float64 // of side, and of the role of leaf
}

// victim is a job that may be stopped.
type victim struct {
	run *run
	*source
}

// findSources finds the leaves whose jobs the rule may let j stop.
func (h *stopSearch) findSources(q *Queue, j *job) {
	h.sources = q.sources[:0]
	defer func() { q.sources = h.sources }()
	if h.rule == ForPriority {
		if lowest := j.leaf.victims.First; h.farthest > ripeJobs || lowest != nil && lowest.Item.priority < j.priority {
			h.sources = append(h.sources, source{leaf: j.leaf, side: j.leaf})
		}
		return
	}
	for from := (source{mine: j.leaf}); from.mine != q.root; from.mine, from.level = from.mine.parent, from.level+1 {
		mine := from.mine
		if h.isGuaranteedBy(mine, j) {
			from.owner = mine
		}
		if len(mine.parent.kids) == 1 || h.rule == ForGuarantees && from.owner == nil {
			continue
		}
		from.share = q.shareWith(mine, j.demand(), 1)
		h.steps += len(mine.parent.kids) / 16
		for side := range mine.parent.activeKids {
			if side == mine || !h.mayGive(side, &from, j) {
				continue
			}
			side.eachBelow(func(t *team) bool {
				if len(t.runs) > 0 {
					from.leaf, from.side = t, side
					h.sources, h.steps = append(h.sources, from), h.steps+1
				}
				return true
			})
		}
	}
}

// mayGive reports whether the rule may take some job from side.
func (h *stopSearch) mayGive(side *team, from *source, j *job) bool {
	if h.rule == ForShares {
		return isLess(from.mine.plain, side.plain) && !isLess(side.plain, from.share)
	}
	for r, need := range j.needs() {
		if need > 0 && side.isOver(r) {
			return true
		}
	}
	return false
}

// rate updates the shares of s, and reports whether they have changed.
func (h *stopSearch) rate(s *source) bool {
	was, own := s.shares, s.leaf
	if own != s.side && own.parent.hasOneLeaf() {
		own = own.parent
	}
	s.shares = [2]float64{h.q.shareWith(s.side, h.job.demand(), 0), h.q.shareWith(own, h.job.demand(), 0)}
	return s.shares != was
}

// givesBefore reports whether the next job of s is stopped before that of t. Other branches of the tree give before
// siblings, and richer roles before poorer ones.
func (s *source) givesBefore(t *source) bool {
	switch {
	case s.level != t.level:
		return s.level > t.level
	case s.shares != t.shares:
		return slices.Compare(s.shares[:], t.shares[:]) > 0
	}
	return s.next.Before(t.next)
}

// ripe yields the jobs of the sources that are old enough, the one to stop first first.
func (h *stopSearch) ripe(yield func(victim) bool) {
	list := h.q.cursors[:0]
	for i := range h.sources {
		if s := &h.sources[i]; s.leaf.victims.First != nil {
			s.next, list = s.leaf.victims.First, append(list, s)
			h.rate(s)
		}
	}
	h.q.cursors = list
	order := tree.NewHeap(list, func(s, t **source) bool { return (*s).givesBefore(*t) })
	var rated *source // its shares are right,
	moves := 0        // until the trial has more moves than this
	for len(order.Items) > 0 {
		s := order.Items[0]
		if len(order.Items) > 1 && (s != rated || h.moves != moves) {
			rated, moves = s, h.moves
			if h.rate(s) {
				order.Sink(0)
				continue
			}
		}
		r := s.next.Item.run
		if h.rule == ForPriority && r.job.priority >= h.job.priority || !yield(victim{r, s}) {
			return
		}
		s.next = s.next.Next()
		if s.next == nil {
			order.Pop()
		} else {
			order.Sink(0)
		}
	}
}

// freshThenRipe is like ripe, but begins with the starts of this Poll. So no job is stopped as a borrower only because
// of a start that is then taken back.
func (h *stopSearch) freshThenRipe(yield func(victim) bool) {
	if h.inTurn {
		h.ripe(yield)
		return
	}
	for _, r := range slices.Backward(h.q.begun) {
		if v, ok := h.victimOf(r); ok && r.job.run == r && !r.job.class.protected && !yield(v) {
			return
		}
		h.liftedFresh = h.liftedFresh || r.lifted
	}
	h.ripe(func(v victim) bool { return v.run.fresh || yield(v) })
}

// listedIn yields the jobs of the sources that are in a list of all roles, in its order.
func (h *stopSearch) listedIn(list *jobTree) iter.Seq[victim] {
	return func(yield func(victim) bool) {
		for n := list.First; n != nil; n = n.Next() {
			if v, ok := h.victimOf(n.Item.run); ok && !yield(v) {
				return
			}
		}
	}
}

// victimOf returns r as a victim, and whether it belongs to a source.
func (h *stopSearch) victimOf(r *run) (victim, bool) {
	if h.sourceOf == nil {
		h.sourceOf = make(map[*team]*source, len(h.sources))
		for i := range h.sources {
			h.sourceOf[h.sources[i].leaf] = &h.sources[i]
		}
	}
	h.steps++
	s := h.sourceOf[r.job.leaf]
	return victim{r, s}, s != nil && (h.rule != ForPriority || r.job.priority < h.job.priority)
}
