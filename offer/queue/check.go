package queue

import (
	"errors"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/vector"
)

// ErrInconsistent is wrapped by every error of Check.
var ErrInconsistent = errors.New("queue: internal state is inconsistent")

// Check computes the resources of every agent and role from the jobs, and compares them with the sums and indexes of
// the queue. It returns the first difference, or nil. Its cost grows with the number of jobs and agents.
func (q *Queue) Check() error {
	for _, check := range []func() error{q.checkAgents, q.checkLanes, q.kept.check, q.checkRoles} {
		if err := check(); err != nil {
			return fmt.Errorf("%w: %w", err, ErrInconsistent)
		}
	}
	return nil
}

func (q *Queue) checkAgents() error {
	q.reindex()
	for _, g := range q.agents {
		if g == nil {
			continue
		}
		var m room
		m.copy(&g.empty)
		members := 0
		for i, p := range g.places {
			if j := p.run.job; int(p.at) != i || q.jobs[j.id] != j || j.run != p.run && j.promise != p.run {
				return fmt.Errorf("agent %q lists job %q, which is not there", g.spec.ID, j.id)
			}
			m.give(p.left, -1)
			members += int(p.count)
		}
		if members != g.busy+g.promised {
			return fmt.Errorf("agent %q counts %d + %d members, but has %d", g.spec.ID, g.busy, g.promised, members)
		}
		if !vector.Equal(m.free, g.room.free) || !vector.Equal(m.devices, g.room.devices) || !slices.EqualFunc(m.reserved, g.room.reserved, vector.Equal) {
			return fmt.Errorf("agent %q has %v free, its jobs leave %v", g.spec.ID, g.room, m)
		}
		if slices.ContainsFunc(m.devices, func(used int64) bool { return used > whole }) {
			return fmt.Errorf("agent %q has an overbooked device: %v", g.spec.ID, m.devices)
		}
		if c := g.claim; c != nil && (c.state == claimDropped || !slices.Contains(c.agents, g)) {
			return fmt.Errorf("agent %q keeps room for job %q, which has none there", g.spec.ID, c.job.id)
		}
		for _, s := range q.freeSets {
			if s.agents.Has(g.index) != s.isMetBy(g) {
				return fmt.Errorf("agent %q is wrongly listed by its free %s", g.spec.ID, q.names.List[s.resource])
			}
		}
		for _, e := range g.entries {
			if e.bucket != nil && !e.IsSound() {
				return fmt.Errorf("agent %q has a wrong entry in the index", g.spec.ID)
			}
		}
	}
	return nil
}

func (q *Queue) checkLanes() error {
	waiting := len(q.stops.promises)
	for _, t := range q.leaves {
		count := 0
		for i, l := range t.lanes {
			if l.head != l.jobs.First.Key || i > 0 && !t.lanes[i-1].head.Before(&l.head) || l.class.lanes[l.at] != l {
				return fmt.Errorf("the waiting list of job %q is out of order", l.first().id)
			}
			for n := l.jobs.First; n != nil; n = n.Next() {
				if j := n.Item; j.run != nil || j.lane != l || q.jobs[j.id] != j || n.Key != j.turn() || !n.IsSound() {
					return fmt.Errorf("job %q is in the wrong waiting list, or out of order", j.id)
				}
				count++
			}
		}
		if count != t.waiting {
			return fmt.Errorf("role %q counts %d waiting jobs, but has %d", t.name, t.waiting, count)
		}
		waiting += count
	}
	for _, j := range q.waitingJobs() {
		l := j.keyLine()
		passed := j.lane != nil || j.promise != nil
		mayPass := !j.hold && (l == nil || l.open == j)
		isInPlace := passed == mayPass
		if t := j.ticket(); t != nil && mayPass {
			isInPlace = t.Agrees(passed)
		}

		if !isInPlace || l != nil && q.lobby.keys[l.name] != l {
			return fmt.Errorf("job %q belongs in the lobby or in a lane, and is not there", j.id)
		}
		if !passed {
			waiting++
		}
	}
	if waiting+q.running != len(q.jobs) {
		return fmt.Errorf("%d jobs wait and %d run, but there are %d", waiting, q.running, len(q.jobs))
	}
	return nil
}

// checkRoles compares the sums of the roles with those of a copy, which adds them up anew.
func (q *Queue) checkRoles() error {
	f := q.Fork()
	if !slices.EqualFunc(q.free[:], f.free[:], vector.Equal) || !vector.Equal(q.total, f.total) {
		return fmt.Errorf("the cluster counts %v of %v as free, its agents say %v of %v", q.free, q.total, f.free, f.total)
	}
	for i, t := range q.teams {
		u := f.teams[i]
		have := append([]vec{t.taken, t.stopping, t.promised, t.bound, t.reserved, t.waitersFor}, t.unmet[:]...)
		want := append([]vec{u.taken, u.stopping, u.promised, u.bound, u.reserved, u.waitersFor}, u.unmet[:]...)
		if !slices.EqualFunc(have, want, vector.Equal) || t.needy != u.needy || t.waiting != u.waiting {
			return fmt.Errorf("role %q has the sums %v, its jobs say %v", t.name, have, want)
		}
	}
	return nil
}

// check verifies the states of all claims between two Polls.
func (k *keeper) check() error {
	for _, t := range k.q.leaves {
		for _, c := range t.holders {
			j, inEffect := c.job, k.due.Has(&c.node)
			listed := j.claim == c && j.lane != nil && (c.place == onAgents) == slices.Contains(k.onAgents, c)
			alive := c.state == claimFirm || c.state == claimLoose && c.place != underOwnLimit && slices.Contains(k.loose, c)
			planned := inEffect == c.isBinding() || !inEffect && c.freshness == planStale
			if !listed || !alive || !planned || c.force == bindsInTime && k.q.cfg.Behind != Backfill {
				return fmt.Errorf("the claim of job %q has place %d, state %d, force %d and freshness %d", j.id, c.place, c.state, c.force, c.freshness)
			}
		}
	}
	return nil
}
