package offer

import (
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/keep"
	"github.com/proffer-go/proffer/resource"
)

// This file says what claims and rests do to offers, and offers to them (docs/allocator.md §6).

// leaveKept checks GateKept. It removes from v the room that is kept or rests for other jobs.
func (r *run) leaveKept(c *client, g *agent, v *verdict, p purpose) {
	a, left := r.a, v.Res
	var need resource.Quantities // so far, on g
	leave := func(d *client, more resource.Quantities) {
		need = need.Add(more)
		common, free := left.Filter(d.canUse), a.usable(d, g.free)
		for name, q := range need.All() {
			left = without(left, common, name, free.Quantity(name)-q)
		}
	}
	if k := a.keeping.On(g.index); k != nil && r.mustLeave(c, g, v, k, p) {
		d := a.clients.list[k.Client]
		if cpus := d.shapes[k.Shape].Unit.Get("cpus"); g.free.Kinds&^amount.Other == 0 && cpus > 0 && g.free.Res.Quantity("cpus") <= cpus {
			v.gate = GateKept // no task runs without cpus
			return
		}
		leave(d, a.keptOn(g, k))
	}
	for _, x := range a.keeping.RestsOn(g.index) {
		if d := a.clients.list[x.Client]; !x.Room.IsEmpty() && d != c && !a.isGuaranteedBeside(c, d, v) && a.standing(c, d, nil) > a.standing(d, c, nil) {
			leave(d, x.Room)
		}
	}
	for _, k := range a.limitsOver(c) {
		if !r.mustLeave(c, g, v, k, p) {
			continue
		}
		d := a.clients.list[k.Client]
		job, rationed := a.jobOf(&d.shapes[k.Shape]), left.Filter(amount.Rationed)
		for i := range job.Len() {
			room := a.quota.Account(k.Limit, i).Room
			if k.Limit == 0 {
				room = a.surplusFor(d, i)
			}
			if job.Get(i) > 0 {
				left = without(left, rationed, a.sizes.Name(i), resource.Scalar(room-job.Get(i)))
			}
		}
	}
	if left.Equal(v.Res) {
		return
	}
	if v.cutTo(a.sizes.Bundle(left)); !a.passesMinimum(c, g, v.Bundle) {
		v.gate = GateKept
	}
}

// without returns r with at most so much of one name in part, which is a part of r.
func without(r, part resource.Resources, name string, most resource.Scalar) resource.Resources {
	if over := part.Quantity(name) - max(most, 0); over > 0 {
		return r.SubSaturating(takeName(part, name, over))
	}
	return r
}

// keptOn returns the room that k keeps on g.
func (a *Allocator) keptOn(g *agent, k *keep.Claim) resource.Quantities {
	c := a.clients.list[k.Client]
	return needs(withoutVolumes(a.usable(c, g.total)), amount.Times(c.shapes[k.Shape].Unit, k.MembersOn(g.index)))
}

// limitsOver returns the claims below a limit that counts for c. A client gives way only to claims that are not younger than its own,
// so two clients never wait for each other.
func (a *Allocator) limitsOver(c *client) (claims []*keep.Claim) {
	for _, k := range a.keeping.Limits {
		if k.Limit == 0 || c.role.name.IsWithin(a.roles.list[k.Limit].name) {
			claims = append(claims, k)
		}
		if k.Client == c.index {
			break
		}
	}
	return claims
}

// mustLeave reports whether v must leave the room of k free. A client's own claim is free only for its job.
func (r *run) mustLeave(c *client, g *agent, v *verdict, k *keep.Claim, p purpose) bool {
	d := r.a.clients.list[k.Client]
	switch s := &d.shapes[k.Shape]; {
	case d != c:
		return !r.a.isGuaranteedBeside(c, d, v) && !r.a.comesFirst(c, k)
	case c.isCut() && p.gang.shape == nil && c.firstFit(g, v.Res) == nil:
		return false // its hint refuses this room anyway
	case s.Members > 1 || p.gang.shape != nil:
		return p.gang.shape != s
	default:
		return !v.Res.ContainsQuantities(s.Unit) || !s.allows(g)
	}
}

// noteGrant is called before c, which has a hint, is offered b of g. This may serve its claim, or use its rests.
func (r *run) noteGrant(c *client, g *agent, b *amount.Bundle, p purpose) {
	ks := &r.a.keeping
	if ks.dirty.Add(c.index); ks.Resting(c.index) > 0 {
		ks.Wake(c.index, g.index, b.Res.Quantities())
	}
	k := ks.Of(c.index)
	if k == nil || p.gang.shape != nil {
		return
	}
	s := &c.shapes[k.Shape]
	if n := unitsIn(b.Res, s.Unit); s.Members == 1 && n > 0 && s.allows(g) && (len(k.On) == 0 || k.On[0].Agent == g.index || c.waiting(nil)[k.Shape] <= n) {
		r.serveClaim(c, k.Shape, g)
	}
}

// serveClaim records that c is about to be offered a job of its shape i, on g and perhaps other agents.
func (r *run) serveClaim(c *client, i int, g *agent) {
	a, s := r.a, &c.shapes[i]
	if k := a.keeping.Of(c.index); k != nil {
		for _, p := range k.On {
			r.again.Add(p.Agent)
		}
		if k.Limit != keep.NoLimit {
			r.again.Add(g.index) // with quota, this stands for all agents
		}
	}
	job, later := a.jobOf(s), a.later(c, i)
	more := job.Clone()
	more.Sub(&later)
	_, guaranteed := a.unmet(c, s, &later, nil)
	above := !guaranteed && a.order.WouldExceed(c.index, &more, &job)
	a.keeping.Serve(a.since(), c.index, keep.Job{Unit: s.Unit, Members: s.Members}, a.shareOf(c), above)
}

// rest is called when a task of c, which has a hint, has freed b on g. That room rests, because c may not have asked for its next
// task yet. Its hint cannot tell: it may be older than the last launch.
func (a *Allocator) rest(c *client, g *agent, b *amount.Bundle) {
	if c.framework.active && a.hasRival(c.framework) {
		a.keeping.Rest(a.since(), c.index, g.index, b.Res.Quantities())
	}
}
