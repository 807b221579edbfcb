package offer

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/keep"
)

// This file finds room that was kept in vain: it was given up, it stalled, or it was offered and not used. Package keep sets the price,
// which is a pause for the principal.

// pausedJob describes a job of s for pauses. Without a principal, the top-level role of c pauses, because new frameworks and sub-roles
// cost nothing.
func (a *Allocator) pausedJob(c *client, s *shape) keep.Job {
	j := keep.Job{Principal: c.framework.principal, Needs: amount.Scaled(&s.unit, s.Members), Share: a.order.ShareOf}
	if j.Principal == "" {
		j.Principal = "\x00" + string(c.role.top().name)
	}
	if s.guessed { // a wrong guess must not delay the principal's hinted jobs
		j.Principal += "\x00guess"
	}
	return j
}

// pauseOf returns for how much longer s gets no new claim.
func (a *Allocator) pauseOf(c *client, s *shape) time.Duration {
	return a.keeping.Pause(a.since(), a.pausedJob(c, s))
}

func (a *Allocator) inVain(c *client, s *shape, idle time.Duration) {
	if idle > 0 {
		a.keeping.InVain(a.since(), a.pausedJob(c, s), idle)
		a.keeping.stale = true
	}
}

// waited returns for how long s has kept room for a job that does not fit yet. That is positive if it keeps any.
func (a *Allocator) waited(s *shape) (longest time.Duration) {
	for _, g := range s.claims {
		if k := &a.keeping.claims[g]; k.ready < s.Members {
			longest = max(longest, a.now.Sub(k.since), 1)
		}
	}
	return longest
}

// keptFor is like waited, for all shapes of c.
func (a *Allocator) keptFor(c *client) (longest time.Duration) {
	for i := range c.shapes {
		longest = max(longest, a.waited(&c.shapes[i]))
	}
	return longest
}

// giveUp ends all claims of s, which w names. No job of it has started on them.
func (a *Allocator) giveUp(c *client, s *shape, w want) {
	ks, idle := &a.keeping, a.waited(s)
	for len(s.claims) > 0 {
		a.unclaim(s, a.agents.list[s.claims[0]])
	}
	s.lack = 0
	before := len(ks.limits)
	ks.limits = slices.DeleteFunc(ks.limits, func(k limitClaim) bool { return k.want == w })
	if len(ks.limits) < before {
		a.changed(everyAgent)
	}
	a.inVain(c, s, idle)
}

// setTarget sets the target of shape i of c. Mostly a shape loses its whole target because a task has turned out to be a service.
func (a *Allocator) setTarget(c *client, i, tasks int) {
	s := &c.shapes[i]
	if s.target = tasks; s.target == 0 {
		a.giveUp(c, s, want{c.index, i})
	}
}

// watchClaims makes sure that the claims are reviewed in time. Time alone can turn a task into a service, or let a claim stall.
func (a *Allocator) watchClaims() {
	ks := &a.keeping
	ks.alarm = min(ks.alarm, a.now.Add(min(max(ks.Usual(), keep.Shortest)/8, ks.Patience())))
}

// endStalled ends the claims that have been idle for too long without progress. The tasks that they waited for count as services from
// now on, so the next claim goes to other agents. Before that, it marks the agents of claims that linger as tried.
func (a *Allocator) endStalled() {
	ks := &a.keeping
	stalls := func(progress Time) bool { return progress.Add(ks.Patience()) <= a.now }
	first := endOfTime // the earliest progress of the claims that go on
	for i := range ks.kept.All() {
		g, k := a.agents.list[i], &ks.claims[i]
		c, s := a.shapeOf(k.want)
		if !ks.roomy.Has(i) { // nothing is idle
			k.progress = a.now
		}
		if k.ready < k.members && a.now.Sub(k.progress) >= ks.Lingering(s.tried.Len()/max(s.mostKept(), 1)) {
			s.tried.Add(i)
		}
		progress := k.progress
		if s.isGang() {
			progress = s.progress
		}
		if !stalls(progress) {
			first = min(first, progress)
			continue
		}
		for _, u := range g.uses {
			u.outlasted = u.outlasted || k.ready < k.members
		}
		a.inVain(c, s, a.now.Sub(progress))
		s.mayClaim = false
		a.unclaim(s, g)
	}
	for _, k := range slices.Clone(ks.limits) {
		c, s := a.shapeOf(k.want)
		if !stalls(s.progress) {
			first = min(first, s.progress)
			continue
		}
		a.inVain(c, s, a.now.Sub(s.progress))
		s.mayClaim = false
		a.giveUp(c, s, k.want)
	}
	if first < endOfTime {
		ks.alarm = min(ks.alarm, first.Add(ks.Patience()))
		a.watchClaims()
	}
}

// keptOffer is an offer of kept room that its keeper has not used yet.
type keptOffer struct {
	shape *shape // a copy without claims, because the hint may change; read-only
	since Time   // the room has been kept since then
	made  Time
}

// noteKeptOffer records that c is offered the room of k.
func (a *Allocator) noteKeptOffer(c *client, s *shape, k *claim) {
	if !a.keeping.offered.Has(c.index) {
		a.keeping.offered.Add(c.index)
		c.keptOffer = keptOffer{since: endOfTime, made: a.now}
	}
	if k.since < c.keptOffer.since {
		c.keptOffer.shape, c.keptOffer.since = &shape{Shape: s.Shape, shapeDue: s.shapeDue}, k.since
	}
}

// noteUsed records that c has accepted b, which may be the room that was kept for it.
func (a *Allocator) noteUsed(c *client, b *amount.Bundle) {
	if s := c.keptOffer.shape; a.keeping.offered.Has(c.index) && (s.guessed || b.Res.ContainsQuantities(s.Unit)) {
		a.keeping.offered.Drop(c.index)
		a.keeping.Started(a.pausedJob(c, s))
	}
}

// noteUnused finds the clients that have declined their kept room, or leave it unanswered.
func (a *Allocator) noteUnused() {
	for i := range a.keeping.offered.All() {
		if c := a.clients.list[i]; len(c.offers) == 0 || a.now.Sub(c.keptOffer.made) >= keep.Shortest {
			a.endKeptOffer(c)
		}
	}
}

// endKeptOffer records that c has not used the kept room that it was offered, if there was any.
func (a *Allocator) endKeptOffer(c *client) {
	if a.keeping.offered.Has(c.index) {
		a.keeping.offered.Drop(c.index)
		a.inVain(c, c.keptOffer.shape, max(a.now.Sub(c.keptOffer.since), time.Second))
	}
}
