package queue

import (
	"errors"
	"fmt"

	"github.com/proffer-go/proffer/drf"
)

// ErrInconsistent is wrapped by every error of Check.
var ErrInconsistent = errors.New("queue: internal state is inconsistent")

// Check computes the resources of every agent and role from the jobs, and compares them with the sums of the queue and
// of the allocator. It returns the first difference, or nil. Its cost grows with the number of jobs and agents.
func (q *Queue) Check() error {
	q.settle()
	if err := q.alloc.Check(); err != nil {
		return fmt.Errorf("%w: %w", ErrInconsistent, err)
	}
	used, held := make([]drf.Vec, len(q.agents)), make([]drf.Vec, len(q.bySlot))
	running := 0
	for j := q.started.first; j != nil; j = j.next {
		members := 0
		for _, p := range j.on {
			if q.agents[p.agent] == nil {
				return fmt.Errorf("job %q runs on an unknown agent: %w", j.id, ErrInconsistent)
			}
			addTimes(&used[p.agent], &j.shape.needs, int64(p.count))
			members += int(p.count)
		}
		if members != j.shape.count || q.jobs[j.id] != j {
			return fmt.Errorf("job %q has %d of %d members: %w", j.id, members, j.shape.count, ErrInconsistent)
		}
		held[j.shape.tenant.slot].Add(&j.shape.all)
		running++
	}
	for i, g := range q.agents {
		if g == nil {
			continue
		}
		free := g.total.Clone()
		free.Sub(&used[i])
		if !free.Equal(&g.free) {
			return fmt.Errorf("agent %q has %v free, its jobs leave %v: %w", g.spec.ID, g.free, free, ErrInconsistent)
		}
		report, _ := q.alloc.Agent(g.spec.ID)
		if want := q.names.quantities(&used[i]); !report.Allocated.ScalarQuantities().Equal(want) || !report.Offered.IsEmpty() {
			return fmt.Errorf("agent %q has %s in use, its jobs take %s: %w", g.spec.ID, report.Allocated, want, ErrInconsistent)
		}
	}
	waiting := 0
	for _, t := range q.roles {
		n, err := q.checkLines(t)
		if err != nil {
			return err
		}
		if got, _ := q.shares.Held(t.slot); n != t.waiting || !got.Equal(&held[t.slot]) {
			return fmt.Errorf("role %q has %d jobs that wait and holds %v, its jobs say %d and %v: %w",
				t.role, t.waiting, got, n, held[t.slot], ErrInconsistent)
		}
		waiting += n
	}
	if waiting != q.waiting || waiting+running != len(q.jobs) {
		return fmt.Errorf("%d jobs wait and %d run, but this does not match the counters (%d jobs in total): %w", waiting, running, len(q.jobs), ErrInconsistent)
	}
	return nil
}

// checkLines counts the waiting jobs of t, and checks the positions of its shapes.
func (q *Queue) checkLines(t *tenant) (waiting int, err error) {
	for _, s := range t.list {
		n := 0
		for j := s.line.first; j != nil; j = j.next {
			if len(j.on) > 0 || j.shape != s || q.jobs[j.id] != j || j.next != nil && !j.before(j.next) {
				return 0, fmt.Errorf("job %q is in the wrong waiting list, or out of order: %w", j.id, ErrInconsistent)
			}
			n++
		}
		in := []*shape(t.ready)
		if s.why != none {
			in = t.stuck
		}
		if s.at >= 0 != (n > 0) || s.at >= 0 && in[s.at] != s {
			return 0, fmt.Errorf("%d jobs of role %q that need %s have the wrong index %d: %w", n, t.role, s.one, s.at, ErrInconsistent)
		}
		waiting += n
	}
	return waiting, nil
}
