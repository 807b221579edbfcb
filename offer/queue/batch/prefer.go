package batch

import (
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// The master offers a preferred agent for one job, with room for just that job. The queue places jobs one after the other, so it may give
// that room to an earlier job that would run as well elsewhere. Such jobs trade places before their launch.

// placed is a single job that the queue has started.
type placed struct {
	job   *job
	shape *shape
	on    *offer.AgentID // in the queue's Start
}

// tradePlaces changes the agents of starts, so that more jobs get one that they prefer. It returns the jobs that have moved.
func (s *Scheduler) tradePlaces(l *line, starts []queue.Start) (moved []*job) {
	prefers := func(start queue.Start) bool { return len(s.jobs[start.Job].Prefer) > 0 }
	sizesAreExact := len(l.executors) == 0
	if len(starts) < 2 || len(l.shapes) < 2 || !sizesAreExact || !slices.ContainsFunc(starts, prefers) {
		return nil
	}

	var all []placed
	byShape := map[*shape][]placed{}
	for _, start := range starts {
		if j := s.jobs[start.Job]; j.Count == 1 {
			p := placed{j, l.shapes[j.shape], &start.On[0]}
			all = append(all, p)
			byShape[p.shape] = append(byShape[p.shape], p)
		}
	}

	for _, sh := range l.firstShapes() {
		moved = append(moved, l.improve(byShape[sh], all)...)
	}
	return moved
}

// improve lets jobs of one shape trade with others. Each other job is asked once, so a large burst takes linear time.
func (l *line) improve(jobs, others []placed) (moved []*job) {
	for _, p := range jobs {
		for len(others) > 0 && p.shape.tierOf(l.agents[*p.on]) > 0 {
			other := others[0]
			others = others[1:]

			if l.gainsByTrade(p, other) {
				*p.on, *other.on = *other.on, *p.on
				moved = append(moved, p.job, other.job)
			}
		}
	}
	return moved
}

// gainsByTrade reports whether p prefers the place of other, and other loses nothing in the place of p.
func (l *line) gainsByTrade(p, other placed) bool {
	own, wanted := l.agents[*p.on], l.agents[*other.on]
	if p.shape == other.shape || !p.job.size.Equal(other.job.size) {
		return false
	}

	gains := p.shape.tierOf(wanted) < p.shape.tierOf(own)
	return gains && other.shape.tierOf(own) <= other.shape.tierOf(wanted) && p.mayUse(wanted) && other.mayUse(own)
}

func (p placed) mayUse(g *agent) bool { return p.shape.allows(g) && g.suits(p.job) }

// tierOf returns the index of the first group of Job.Prefer that g matches, or the number of groups.
func (sh *shape) tierOf(g *agent) int {
	for i := len(sh.prefer); i < len(sh.hinted.Prefer); i++ {
		match, _ := offer.NewMatch(sh.hinted.Prefer[i : i+1]) // hintFor has checked them
		sh.prefer = append(sh.prefer, match)
	}

	if i := slices.IndexFunc(sh.prefer, func(m offer.Match) bool { return m.Allows(g.spec) }); i >= 0 {
		return i
	}
	return len(sh.prefer)
}
