package simulate

import (
	"context"
	"slices"

	"github.com/proffer-go/proffer/internal/test/shrink"
	"github.com/proffer-go/proffer/transport/inproc"
)

// Shrink removes everything from p that its failure does not need: faults, work, frameworks, agents. It returns the smallest plan
// that still breaks the same invariant as v, and the report of that plan. It stops when nothing more can be removed, or when ctx
// ends; then it returns the smallest plan so far.
func (p Plan) Shrink(ctx context.Context, o Options, v *Violation) (Plan, Report) {
	s := &shrinker{ctx: ctx, o: o, want: v.Invariant, best: p}
	s.o.Trace = nil
	s.best.Work, s.best.Faults = slices.Clone(p.Work), slices.Clone(p.Faults)
	for s.changed = true; s.changed && ctx.Err() == nil; {
		s.changed = false
		s.best.Faults = smaller(s, s.best.Faults, func(q *Plan, l []inproc.Fault) { q.Faults = l })
		s.best.Work = smaller(s, s.best.Work, func(q *Plan, l []Work) { q.Work = l })
		s.best.Frameworks = smaller(s, s.best.Frameworks, func(q *Plan, l []Framework) { q.Frameworks = l })
		s.best.Agents = smaller(s, s.best.Agents, func(q *Plan, l []Agent) { q.Agents = l })
		s.shorter()
	}
	if s.report.Violation == nil {
		s.report = s.best.Run(context.WithoutCancel(ctx), s.o)
	}
	return s.best, s.report
}

type shrinker struct {
	ctx     context.Context
	o       Options
	want    string
	best    Plan
	report  Report // of best
	changed bool
}

// fails runs a plan and reports whether it breaks the invariant. If so, the plan is the best one so far.
func (s *shrinker) fails(p Plan) bool {
	if s.ctx.Err() != nil {
		return false
	}
	r := p.Run(s.ctx, s.o)
	if r.Violation == nil || r.Violation.Invariant != s.want {
		return false
	}
	s.best, s.report, s.changed = p, r, true
	return true
}

// smaller removes parts of one list of the best plan.
func smaller[T any](s *shrinker, list []T, set func(*Plan, []T)) []T {
	return shrink.List(list, func(rest []T) bool {
		p := s.best
		set(&p, rest)
		return s.fails(p)
	})
}

// shorter ends the run soon after its last piece of work has begun.
func (s *shrinker) shorter() {
	p := s.best
	p.Duration = 0
	for _, w := range p.Work {
		p.Duration = max(p.Duration, w.At)
	}
	for _, f := range p.Faults {
		p.Duration = max(p.Duration, f.At)
	}
	if p.Duration < s.best.Duration {
		s.fails(p)
	}
}
