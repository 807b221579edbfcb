package queue

import (
	"iter"
	"maps"
	"slices"
)

// This file finds the job in front of each key: the first that is not skipped. That depends on agents and quota. If they
// change, only few keys need a new look.

// review says what has changed since the last Poll.
type review uint8

const (
	moreMayStart review = 1 << iota
	fewerMayStart
	anyMayChange
)

// watch has the keys whose fronts belong to one class, can start some day, and have other jobs behind them.
type watch struct {
	lines []*keyLine
	most  vec // no front has a larger demand
}

// isLike reports whether two jobs with a key differ in nothing that decides about skipping, or that others inherit.
func (j *job) isLike(k *job) bool {
	return j.leaf == k.leaf && j.class == k.class && j.key.priority == k.key.priority && (j.attempt > 0) == (k.attempt > 0) &&
		j.count() == k.count() && slices.Equal(j.needs(), k.needs())
}

// isSkipped reports whether later jobs of its key may pass j, because it can never start. A job that has started before
// keeps its place while it lacks only agents: they are expected back.
func (q *Queue) isSkipped(j *job) bool {
	if j.attempt == 0 {
		return q.isNever(j)
	}
	short := q.shortage(j.leaf, j.class, j.demand(), installed)
	return short.isLimit() && !short.guarantee
}

// firstPossible returns the first node from n on whose job is not skipped, or else the last one.
func (g *lobby) firstPossible(n *node) *node {
	var skipped *job
	for n.Next() != nil && (skipped != nil && n.Item.isLike(skipped) || g.q.isSkipped(n.Item)) {
		skipped, n = n.Item, n.Next()
	}
	return n
}

// findFront skips the jobs of l that can never start. If no job of l could start instead, it need not ask.
func (g *lobby) findFront(l *keyLine) {
	noAgents := len(g.q.agentOf) == 0
	if l.mixed && l.front != nil && l.watch == nil && !noAgents {
		n := g.firstPossible(&l.front.key.node)
		l.front = n.Item
		if n != l.waiting.Last {
			g.watch(l)
		}
	}
	if l.mixed && l.front != nil && (l.front != l.waiting.First.Item || l.watch == nil && noAgents) {
		g.skipping[l] = true
	} else if len(g.skipping) > 0 {
		delete(g.skipping, l)
	}
}

// setFront lets findFront begin at n, which is nil if no job waits.
func (g *lobby) setFront(l *keyLine, n *node) {
	if w := l.watch; w != nil {
		w.lines[len(w.lines)-1].watchAt = l.watchAt
		w.lines, l.watch = without(w.lines, l.watchAt), nil
		if len(w.lines) == 0 {
			delete(g.watches, l.front.class)
		}
	}
	l.front = nil
	if n != nil {
		l.front = n.Item
	}
}

func (g *lobby) watch(l *keyLine) {
	w := g.watches[l.front.class]
	if w == nil {
		w = &watch{most: make(vec, len(l.front.demand()))}
		g.watches[l.front.class] = w
	}
	l.watch, l.watchAt, w.lines = w, len(w.lines), append(w.lines, l)
	w.cover(l.front)
}

func (w *watch) cover(j *job) {
	for i, amount := range j.demand() {
		w.most[i] = max(w.most[i], amount)
	}
}

// doubt records a change of agents or quota.
func (g *lobby) doubt(r review) { g.review |= r }

// beginPoll updates the keys that a change of agents or quota may affect. Without agents, that can wait.
func (g *lobby) beginPoll() {
	g.hasPassed = false
	if g.review == 0 || len(g.q.agentOf) == 0 {
		return
	}
	var list []*keyLine
	if g.review&(moreMayStart|anyMayChange) != 0 {
		list = slices.Collect(maps.Keys(g.skipping))
	}
	if g.review&(fewerMayStart|anyMayChange) != 0 {
		for c, w := range g.watches { // any order: the list is sorted below
			list = g.appendOutdated(list, c, w)
		}
	}
	g.review = 0
	for _, l := range sortedLines(slices.Values(list)) {
		g.setFront(l, l.waiting.First)
		g.update(l)
	}
}

// appendOutdated appends the lines of w whose fronts can never start. Usually one question answers that for all of them:
// whether their largest demand fits for a role without guarantees and reservations.
func (g *lobby) appendOutdated(list []*keyLine, c *class, w *watch) []*keyLine {
	if g.review&anyMayChange == 0 && !g.q.isNever(&job{node: node{Own: w.most}, leaf: g.q.stranger, class: c}) {
		return list
	}
	clear(w.most)
	for _, l := range w.lines {
		w.cover(l.front)
		if g.q.isSkipped(l.front) {
			list = append(list, l)
		}
	}
	return list
}

// sortedLines returns each line once, by their first jobs. They have waiting jobs.
func sortedLines(lines iter.Seq[*keyLine]) []*keyLine {
	return slices.Compact(slices.SortedFunc(lines, func(l, m *keyLine) int { return bySubmission(l.waiting.First.Item, m.waiting.First.Item) }))
}
