package queue

import (
	"iter"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue/internal/tree"
)

// This file lists running jobs in the orders in which plans wait for them.

// byEnds yields the running jobs with estimates below top, or all if top is nil, by their expected ends. It may
// leave out those that do not matter for t.
func (q *Queue) byEnds(t *trial, top *team) iter.Seq[*run] {
	if top != nil {
		return q.sorted(top, func(k *keyed) (key, bool) {
			if due := offer.Time(k.key[0]); due <= q.now && due != never {
				k.key[0] = int64(q.expectedEnd(k.run))
			}
			return k.key, k.key[0] != int64(never)
		})
	}
	first := q.updateEnds()
	if t.isLocal() {
		return q.sortedOn(t.job.class.match.agents, func(r *run) (key, bool) {
			return r.job.node.Key, r.job.class.estimated && offer.Time(r.job.node.Key[0]) > q.now
		})
	}
	return func(yield func(*run) bool) {
		for n := first; n != nil && yield(n.Item.run); n = n.Next() {
		}
	}
}

// expect puts r into Queue.ends.
func (q *Queue) expect(r *run, end offer.Time) {
	n := &r.job.node
	n.Key = key{int64(end), r.seq}
	q.ends.Insert(n)
}

// If most jobs of a large cluster are overdue, moving all of them in Queue.ends would cost more than all else. So each
// start pays for a few moves. Until a job has moved, no timed plan counts on its end.
const (
	updatesPerStart = 4
	maxUpdates      = 1000
)

// updateEnds moves the jobs in Queue.ends that should have ended, and returns the first one that is still to end.
func (q *Queue) updateEnds() *node {
	for ; isDue(&q.ends, q.now) && (q.updates > 0 || q.running <= maxUpdates); q.updates = max(q.updates-1, 0) {
		n := q.ends.First
		q.ends.Remove(n)
		q.expect(n.Item.run, q.expectedEnd(n.Item.run))
	}
	return q.ends.After(int64(q.now))
}

// byAge yields the promises, and then the running jobs below top, the youngest first. None has a seq above last. A job
// that waits for long asks for the same seq many times, so *mark remembers where the running jobs begin.
func (q *Queue) byAge(t *trial, top *team, last int64, mark **run) iter.Seq[*run] {
	return func(yield func(*run) bool) {
		for _, p := range q.stops.promises {
			if p.seq <= last && !yield(p) {
				return
			}
		}
		if top != nil {
			q.sorted(top, func(k *keyed) (key, bool) { return key{-k.key[1]}, k.key[1] <= last })(yield)
			return
		}
		if t.isLocal() {
			q.sortedOn(t.job.class.match.agents, func(r *run) (key, bool) { return key{-r.seq}, r.seq <= last })(yield)
			return
		}
		r := *mark
		if r == nil || r.job.run != r {
			r = q.youngest
		}
		for r != nil && r.seq > last {
			r = r.prev
		}
		for *mark = r; r != nil && yield(r); r = r.prev {
		}
	}
}

// byAgent yields the runs and promises that t has not lifted, one agent after the other. The agents that could hold the job come
// first, because the runs on others matter only for its quota.
func (q *Queue) byAgent(t *trial) iter.Seq[*run] {
	agents := q.agents
	if t.isLocal() {
		agents = t.job.class.match.agents
	}

	return func(yield func(*run) bool) {
		for _, couldHold := range [...]bool{true, false} {
			for _, g := range agents {
				if g == nil || g.couldHold(t.job) != couldHold {
					continue
				}

				for _, p := range g.places {
					if !p.run.lifted && !yield(p.run) {
						return
					}
				}
			}
		}
	}
}

// keyed is a run with its place in some order.
type keyed struct {
	key key
	run *run
}

// sorted yields the running jobs below top that pass, in the order of the keys. pass gets an element of line.runs, and
// returns its key.
func (q *Queue) sorted(top *team, pass func(*keyed) (key, bool)) iter.Seq[*run] {
	return func(yield func(*run) bool) {
		q.keyed = q.keyed[:0]
		top.eachBelow(func(t *team) bool {
			for i := range t.runs {
				if key, ok := pass(&t.runs[i]); ok {
					q.keyed = append(q.keyed, keyed{key, t.runs[i].run})
				}
			}
			return true
		})
		q.yieldKeyed(yield)
	}
}

// sortedOn is like sorted, for the running jobs on some agents.
func (q *Queue) sortedOn(agents []*agent, pass func(*run) (key, bool)) iter.Seq[*run] {
	return func(yield func(*run) bool) {
		q.keyed = q.keyed[:0]
		for _, g := range agents {
			for _, p := range g.places {
				if key, ok := pass(p.run); ok && !p.run.isPromise() {
					q.keyed = append(q.keyed, keyed{key, p.run})
				}
			}
		}
		q.yieldKeyed(yield)
	}
}

// yieldKeyed yields each run of Queue.keyed once, in the order of the keys.
func (q *Queue) yieldKeyed(yield func(*run) bool) {
	var last *run
	for h := tree.NewHeap(q.keyed, func(a, b *keyed) bool { return a.key.Before(&b.key) }); len(h.Items) > 0; h.Pop() {
		if r := h.Items[0].run; r != last && !yield(r) {
			return
		}
		last = h.Items[0].run
	}
}

// isLocal reports whether only the jobs on the few agents of a narrow match matter for t.
func (t *trial) isLocal() bool {
	m := t.job.class.match
	return !t.quota && m.isNarrow() && len(m.agents)*len(m.agents) <= len(t.q.agentOf)
}
