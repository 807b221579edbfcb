package queue

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
)

// gate stands in front of the lanes. It holds back the jobs that are on hold, or that wait for their key. They are in no
// lane, so the code that starts jobs, keeps room and stops jobs does not see them.
type gate struct {
	q    *Queue
	keys map[string]*keyLine

	// Jobs that can never start do not count for a key. So the gate must look again when agents or quota change.
	skipping map[*keyLine]bool // the keys with such a job at their front
	review   review
	reviewAt offer.Time // when a job may run into endless maintenance, and so become one of them
}

// review says which keys the next Poll must look at.
type review uint8

const (
	reviewNone     review = iota
	reviewSkipping        // more jobs may be able to start
	reviewAll
)

// keyLine has the jobs with one key.
type keyLine struct {
	name    string
	jobs    int     // also those on hold
	running []*job  // in the order of their starts
	waiting jobTree // by submission, without those on hold
	open    *job    // the one of them that has passed the gate, or nil
}

// jobKey is the place of a job in the line of its key.
type jobKey struct {
	line  *keyLine
	limit int // Job.KeyLimit
	node  node
}

// join gives a new job its key.
func (g *gate) join(j *job, name string, limit int) {
	if name == "" && limit == 0 {
		return
	}
	j.key = &jobKey{limit: limit}
	if name != "" {
		j.key.line = cmp.Or(g.keys[name], &keyLine{name: name})
		j.key.line.jobs++
		g.keys[name] = j.key.line
	}
}

// keyLine returns the line of the key of j, or nil.
func (j *job) keyLine() *keyLine {
	if j.key == nil {
		return nil
	}
	return j.key.line
}

// forget undoes join. The job neither waits nor runs.
func (g *gate) forget(j *job) {
	if l := j.keyLine(); l != nil {
		l.jobs--
		if l.jobs == 0 {
			delete(g.keys, l.name)
		}
		g.update(l)
	}
}

// enter lets j wait: in its lane if it may start, and otherwise behind the gate.
func (g *gate) enter(j *job) {
	j.leaf.arrive(j)
	switch l := j.keyLine(); {
	case l == nil && !j.hold:
		g.q.enqueue(j)
	case l != nil:
		g.list(j)
		g.update(l)
	}
}

// list adds a waiting job to the line of its key.
func (g *gate) list(j *job) {
	if !j.hold {
		j.key.node = node{Item: j, Key: key{j.number, j.seq}}
		j.key.line.waiting.Insert(&j.key.node)
	}
}

// leave undoes enter. The caller then lets the job run, enter again or be forgotten, which updates its key.
func (g *gate) leave(j *job) {
	g.recall(j)
	j.leaf.depart(j)
	if l := j.keyLine(); l != nil && !j.hold {
		l.waiting.Remove(&j.key.node)
		if l.open == j {
			l.open = nil
		}
	}
}

// recall takes j back behind the gate.
func (g *gate) recall(j *job) {
	switch {
	case j.promise != nil:
		g.q.stops.withdraw(j.promise)
	case j.lane != nil:
		g.q.dequeue(j)
	}
}

// began is called when j has begun to run.
func (g *gate) began(j *job) {
	if l := j.keyLine(); l != nil {
		l.running = append(l.running, j)
		g.update(l)
	}
}

// ended undoes began. The caller then lets the job enter again or be forgotten.
func (g *gate) ended(j *job) {
	if l := j.keyLine(); l != nil {
		l.running = remove(l.running, j)
	}
}

// first returns the first waiting job of l that can ever start, or nil. It does not ask that of the last job.
func (g *gate) first(l *keyLine) *job {
	n := l.waiting.First
	for n != nil && n.Next() != nil && g.q.isNever(n.Item) {
		n = n.Next()
	}
	if n == nil {
		return nil
	}
	return n.Item
}

// update lets the right job of l pass the gate, and no other.
func (g *gate) update(l *keyLine) {
	j := g.first(l)
	delete(g.skipping, l)
	if j != nil && j != l.waiting.First.Item {
		g.skipping[l] = true
	}
	if j != nil && j.key.node.Next() != nil {
		g.reviewAt = min(g.reviewAt, g.q.nextEndlessWindow(j))
	}
	if j != nil && l.isFullFor(j) {
		j = nil
	}
	if j == l.open {
		return
	}
	if l.open != nil {
		g.recall(l.open)
	}
	l.open = j
	if j != nil {
		g.q.enqueue(j)
		g.q.stops.welcome(j)
	}
}

func (l *keyLine) isFullFor(j *job) bool { return len(l.running) >= max(j.key.limit, 1) }

// nextEndlessWindow returns when j next loses an agent to maintenance without an end, or never.
func (q *Queue) nextEndlessWindow(j *job) offer.Time {
	at := never
	for n := q.windows.After(int64(never - 1)); n != nil; n = n.Next() {
		if from := n.Item.window.Start.Add(1 - max(j.demand().takes(), 1)); from > q.now {
			at = min(at, from)
		}
	}
	return at
}

// doubt records a change of agents or quota.
func (g *gate) doubt(r review) { g.review = max(g.review, r) }

// beginPoll updates the keys that a change of agents or quota may affect.
func (g *gate) beginPoll() {
	var list []*keyLine
	switch {
	case g.review == reviewAll || g.reviewAt <= g.q.now:
		list, g.reviewAt = sortedLines(maps.Values(g.keys)), never
	case g.review == reviewSkipping:
		list = sortedLines(maps.Keys(g.skipping))
	}
	g.review = reviewNone
	for _, l := range list {
		g.update(l)
	}
}

// sortedLines returns the lines with several waiting jobs, by their first jobs.
func sortedLines(lines iter.Seq[*keyLine]) []*keyLine {
	list := slices.DeleteFunc(slices.Collect(lines), func(l *keyLine) bool { return l.waiting.First == nil || l.waiting.First.Next() == nil })
	slices.SortFunc(list, func(l, m *keyLine) int { return bySubmission(l.waiting.First.Item, m.waiting.First.Item) })
	return list
}

// blocker returns a job that keeps the waiting job j from its key, or nil.
func (g *gate) blocker(j *job) *job {
	l := j.keyLine()
	switch {
	case l == nil:
		return nil
	case l.isFullFor(j):
		return l.running[0]
	}
	if first := g.first(l); first != nil && bySubmission(first, j) < 0 {
		return first
	}
	return nil
}

// hasFollower reports whether a later job with the key of r has started or got a promise since r has started.
func (r *run) hasFollower() bool {
	l := r.job.keyLine()
	return l != nil && (l.running[len(l.running)-1] != r.job || l.open != nil && l.open.promise != nil)
}
