package offer

import (
	"math"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/keep"
	"github.com/proffer-go/proffer/offer/internal/next"
	"github.com/proffer-go/proffer/resource"
)

// This file decides for which jobs room is kept, and where (docs/allocator.md §6). Package keep records these claims. keep_due.go says
// which client may have one, and keep_gate.go what claims do to offers.

// keeping has the claims, and what the allocator needs to review them with little work.
type keeping struct {
	keep.Book
	hinted  amount.Set // clients with a hint
	dirty   amount.Set // those that the next run reviews
	roomy   amount.Set // agents whose free part passes the minimum
	changes uint64     // counts the changes of agents, constraints and limits
	sweep   Time       // the first run from this time on reviews all clients
	stale   bool       // there was a run since all were reviewed
	ended   uint64     // Book.Ended when the last run began
	choice  keep.Choice
}

const (
	sweepGap   = 40 * time.Millisecond // between two reviews of all clients, for every 8 of them
	lookBeyond = 64                    // full agents that choose looks at for better places, after it has enough
)

// unkept is a reason why a client has no claim.
type unkept uint8

const (
	notNeeded  unkept = iota // its first job fits now, or none waits
	impossible               // see isPossible
	pausing                  // see keep.Book.Pause
	notDue                   // see isDue
	outranked                // the room, or the last claim that Bounds.KeptWhole allows, belongs to a client that comes first
)

// rehinted moves the claim of c from its old shapes to the new ones.
func (a *Allocator) rehinted(c *client, old []shape) {
	if a.rules.KeepWhole <= 0 {
		return
	}
	if k := a.keeping.Of(c.index); k != nil {
		k.Shape = slices.IndexFunc(c.shapes, old[k.Shape].isLike)
	}
	if a.keeping.hinted.Drop(c.index); c.hint != nil {
		a.keeping.hinted.Add(c.index)
	}
	a.review(c)
}

// review ends the claim of c if it no longer asks for that job. The next run reviews the rest.
func (a *Allocator) review(c *client) {
	if k := a.keeping.Of(c.index); k != nil && (!c.listed() || k.Shape < 0 || c.shapes[k.Shape].Count < c.shapes[k.Shape].Members) {
		a.free(k, nil)
		a.keeping.Withdraw(a.since(), c.index)
	}
	if a.keeping.hinted.Has(c.index) {
		a.keeping.dirty.Add(c.index)
	}
}

// reshaped records that the resources of g changed, or the clients that may be offered it.
func (a *Allocator) reshaped(g *agent) {
	a.keeping.changes++
	if k := a.keeping.On(g.index); k != nil {
		if c := a.clients.list[k.Client]; !a.mayKeep(c, &c.shapes[k.Shape], g) {
			a.unclaim(c)
		}
	}
}

// free requests a run for the room that k keeps, except on the agents that stay.
func (a *Allocator) free(k *keep.Claim, stay []keep.Place) {
	for _, p := range k.On {
		if !slices.Contains(stay, p) {
			a.changed(a.agents.list[p.Agent])
		}
	}
	if k.Limit != keep.NoLimit {
		a.changed(everyAgent)
	}
}

// unclaim ends the claim of c, if it has one, through no fault of c.
func (a *Allocator) unclaim(c *client) {
	if k := a.keeping.Of(c.index); k != nil {
		a.free(k, nil)
		a.keeping.End(c.index)
		a.keeping.dirty.Add(c.index)
	}
}

// expireKept ends rests, and requests a run for reviews that are due.
func (a *Allocator) expireKept() {
	ks := &a.keeping
	wanted := ks.stale && ks.sweep <= a.now
	ks.stale = ks.stale && !wanted
	ks.Expire(a.since(), func(g int32) { a.changed(a.agents.list[g]) }, func(k *keep.Claim) {
		wanted = true
		ks.dirty.Add(k.Client)
	})
	if wanted && a.rules.Triggers == OnChange {
		a.want()
	}
}

// planClaims begins a run. It reviews claims and makes new ones, in the order of the shares. It returns the clients that it reviewed.
// With many clients these are mostly just those whose hint, resources or kept room have changed.
func (a *Allocator) planClaims() []*client {
	ks := &a.keeping
	count := ks.hinted.Len()
	if count == 0 {
		return nil
	}
	who := next.Who{Run: a.figures.Runs, Among: ks.hinted}
	if ks.stale = a.now < ks.sweep; ks.stale {
		for _, k := range ks.Claims {
			if k.Limit != keep.NoLimit || slices.ContainsFunc(k.On, func(p keep.Place) bool { return a.sched.marked.Has(p.Agent) }) {
				ks.dirty.Add(k.Client)
			}
		}
		for i := range ks.hinted.All() {
			if ks.ended != ks.Ended && a.clients.list[i].unkept == outranked {
				ks.dirty.Add(i)
			}
		}
		who.Fresh = append(ks.dirty, 0) // not nil
	} else {
		ks.sweep = a.now.Add(time.Duration(count/8) * sweepGap)
	}
	var reviewed []*client
	a.order.Ask(&who, func(c int32) bool { reviewed = append(reviewed, a.clients.list[c]); return true })
	if a.uncorrected() {
		slices.SortFunc(reviewed, func(c, d *client) int { return int(c.index - d.index) })
	}
	clear(ks.dirty)
	ks.ended = ks.Ended
	for _, c := range reviewed {
		c.unkept = a.planClaim(c)
	}
	return reviewed
}

// planClaim keeps room for the first possible shape of c, if that needs it. An earlier shape that fits elsewhere leaves a claim alone.
func (a *Allocator) planClaim(c *client) (why unkept) {
	wait, k := c.waiting(nil), a.keeping.Of(c.index)
	for i := range c.shapes {
		switch s := &c.shapes[i]; {
		case wait[i] < s.Members:
		case !a.isPossible(c, s):
			why = impossible
		case k != nil && k.Shape == i:
			return a.claim(c, i)
		case s.Members > 1 || !a.fitsNow(c, s):
			if k != nil {
				a.free(k, nil)
				a.keeping.Withdraw(a.since(), c.index)
			}
			return a.claim(c, i)
		case k == nil:
			a.keeping.dirty.Add(c.index) // another client may take that room
			return notNeeded
		}
	}
	a.unclaim(c)
	return why
}

// claim makes or moves the claim of c for its shape i. While a limit has no room for the job, no agent is kept idle for it.
func (a *Allocator) claim(c *client, i int) unkept {
	ks, s, k := &a.keeping, &c.shapes[i], a.keeping.Of(c.index)
	if k == nil && ks.Pause(c.index, false) > a.since() && (ks.Pause(c.index, true) > a.since() || !a.isFree(c, s)) {
		return pausing
	}
	later := a.later(c, i)
	if !a.isDue(c, s, &later) {
		a.unclaim(c)
		return notDue
	}
	var on []keep.Place
	limit, full := int32(keep.NoLimit), a.fullLimit(c, s)
	if k != nil {
		limit = k.Limit
	}
	if full != nil {
		limit = full.index
	} else if on = a.takePlaces(c, s, &later); on != nil && limit == keep.NoLimit && a.lacksHeadroom(c, s) {
		if lack, _ := a.lackOn(c, s, on); lack == 0 {
			limit = 0
		}
	}
	if limit != keep.NoLimit && !a.takeLimit(c, s, limit, &later) {
		limit = keep.NoLimit
	}
	if on == nil && (full == nil || limit == keep.NoLimit) {
		a.unclaim(c)
		return outranked
	}
	if k != nil && (k.Limit != limit || !slices.Equal(k.On, on)) {
		a.free(k, on)
	}
	k = ks.Put(a.since(), c.index, i, on, limit)
	k.Later = later
	lack, idle := a.lackOn(c, s, on)
	if full != nil {
		lack, idle = a.lackBelow(full, s)
	}
	if ks.Stalls(a.since(), k, lack, idle) {
		return a.move(c, k)
	}
	return notNeeded
}

// isFree reports whether s is a gang whose room is free now. Without a claim, richer clients would take it first.
func (a *Allocator) isFree(c *client, s *shape) bool {
	if s.Members == 1 {
		return false
	}
	on := a.choose(c, s, nil)
	lack, _ := a.lackOn(c, s, on)
	return on != nil && lack == 0
}

// move ends a claim that has stalled, and makes one on other agents if there are any.
func (a *Allocator) move(c *client, k *keep.Claim) unkept {
	ks, s := &a.keeping, &c.shapes[k.Shape]
	lacks := func(p keep.Place) bool { return s.membersIn(a.usable(c, a.agents.list[p.Agent].free)) < p.Members }
	for _, p := range k.On {
		if lacks(p) && !a.uncorrected() {
			ks.Avoid(c.index, p.Agent)
		}
	}
	on := a.choose(c, s, nil)
	a.free(k, nil)
	ks.GiveUp(a.since(), k, slices.ContainsFunc(k.On, lacks) && on != nil &&
		!slices.ContainsFunc(on, func(p keep.Place) bool { return lacks(p) && ks.Avoids(c.index, p.Agent) }))
	return a.claim(c, k.Shape)
}

// takeLimit reports whether c may keep room below the limit of role n. A role keeps it for one client, so another may lose its claim.
func (a *Allocator) takeLimit(c *client, s *shape, n int32, later *amount.Vec) bool {
	if a.uncorrected() {
		return false
	}
	for _, k := range a.keeping.Limits {
		if k.Limit == n && k.Client != c.index {
			wins := a.outranks(c, s, later, k)
			if wins {
				a.unclaim(a.clients.list[k.Client])
			}
			return wins
		}
	}
	return true
}

// takePlaces returns the places to keep for c, or nil. If they or a claim cannot be had otherwise, c takes over a claim that it outranks.
func (a *Allocator) takePlaces(c *client, s *shape, later *amount.Vec) []keep.Place {
	ks, others := &a.keeping, 0
	for _, k := range ks.Claims {
		if k.Client != c.index && len(k.On) > 0 {
			others++
		}
	}
	spare := others < a.mostKept()
	if spare {
		if on := a.choose(c, s, nil); on != nil {
			return on
		}
	}
	helps := func(p keep.Place) bool { return !spare || a.mayKeep(c, s, a.agents.list[p.Agent]) }
	for _, k := range slices.Backward(ks.Claims) {
		if k.Client == c.index || !slices.ContainsFunc(k.On, helps) || !a.outranks(c, s, later, k) {
			continue
		}
		on := a.choose(c, s, k)
		if lack, _ := a.lackOn(c, s, on); on == nil || lack == 0 && s.Members == 1 && a.comesFirst(c, k) {
			return nil // in the second case it gets that room anyway
		}
		a.unclaim(a.clients.list[k.Client])
		return on
	}
	return nil
}

// mostKept returns how many claims may keep room on agents at once.
func (a *Allocator) mostKept() int {
	if most := a.bounds.KeptWhole; most > 0 {
		return most
	}
	return max(a.agents.len()/10, 1)
}

// choose returns the places that lack least for a job of s, or nil if there are too few. It leaves out the agents of other claims
// than loser. Full agents all lack the same, so it looks at only a few of them.
func (a *Allocator) choose(c *client, s *shape, loser *keep.Claim) []keep.Place {
	ks, own := &a.keeping, a.keeping.Of(c.index)
	ks.choice.Reset()
	forNext := own != nil && len(own.On) > 0 && s.Members == 1 && s.Count > 1 // a free agent gets one task; the claim stays for the next
	add := func(g *agent) {
		if !a.mayKeep(c, s, g) || a.refusesTask(c, s, g) {
			return
		}
		if o := a.option(c, s, g); !forNext || o.Kept || o.Free == 0 {
			ks.choice.Add(o)
		}
	}
	for _, k := range [...]*keep.Claim{own, loser} {
		for i := 0; k != nil && i < len(k.On); i++ {
			add(a.agents.list[k.On[i].Agent])
		}
	}
	for i := range ks.roomy.All() {
		if ks.On(i) == nil {
			add(a.agents.list[i])
		}
	}
	beyond := 0
	for g := range a.agents.all() {
		if ks.choice.Fits >= s.Members {
			if beyond++; ks.choice.Good >= s.Members || beyond > lookBeyond {
				break
			}
		}
		if !ks.roomy.Has(g.index) && ks.On(g.index) == nil {
			add(g)
		}
	}
	return ks.choice.Best(s.Members)
}

// option describes g as a place for a job of s.
func (a *Allocator) option(c *client, s *shape, g *agent) keep.Option {
	free, k := a.usable(c, g.free), a.keeping.On(g.index)
	o := keep.Option{
		Agent: g.index, Name: string(g.id), Free: s.membersIn(free), Most: s.membersIn(a.usable(c, g.total)),
		Kept: k != nil && k.Client == c.index, Vain: a.keeping.Avoids(c.index, g.index),
	}
	for name, q := range s.Unit.All() {
		o.Lack = max(o.Lack, min(float64(o.Free+1)-float64(free.Quantity(name))/float64(q), 1))
	}
	for _, u := range g.uses {
		if u.client != c {
			o.Guaranteed = o.Guaranteed || a.guaranteedPart(u.client, c) >= 1
		} else if o.Own = unitsIn(u.b.Res, s.Unit); len(c.shapes) > 1 {
			o.Own = min(o.Own, s.Running)
		}
	}
	for _, open := range g.offers {
		if open.client == c {
			o.Own += unitsIn(open.b.Res, s.Unit)
		}
	}
	return o
}

// lackOn measures what the places lack for a job of s, and reports whether some of their room is idle.
func (a *Allocator) lackOn(c *client, s *shape, on []keep.Place) (lack float64, idle bool) {
	for _, p := range on {
		free := a.usable(c, a.agents.list[p.Agent].free)
		for name, q := range s.Unit.All() {
			lack += max(float64(p.Members)-float64(free.Quantity(name))/float64(q), 0)
		}
		idle = idle || a.keeping.roomy.Has(p.Agent)
	}
	return lack, idle
}

// lackBelow is like lackOn, for the limit of role n. It is always more, because agents are kept afterwards.
func (a *Allocator) lackBelow(n *node, s *shape) (lack float64, idle bool) {
	job, lack, idle := a.jobOf(s), float64(math.MaxInt32), true
	for i := range job.Len() {
		if q, room := job.Get(i), a.quota.Account(n.index, i).Room; q > 0 && room < q {
			lack, idle = lack+float64(q-room)/float64(q), idle && room > 0
		}
	}
	return lack, idle
}

// isPossible reports whether a job of s could start if nothing else ran.
func (a *Allocator) isPossible(c *client, s *shape) bool {
	if s.checked != a.keeping.changes {
		members := 0
		for g := range a.agents.all() {
			if a.mayKeep(c, s, g) {
				if members += s.membersIn(a.usable(c, g.total)); members >= s.Members {
					break
				}
			}
		}
		s.checked, s.possible = a.keeping.changes, members >= s.Members
	}
	if !s.possible || s.Members > 1 && !c.gangs {
		return false
	}
	for n := c.role; n != nil && a.quota.Count > 0; n = n.parent {
		job := a.jobOf(s)
		for i := range job.Len() {
			if x := a.quota.Account(n.index, i); x.Limited && x.Limit < job.Get(i) {
				return false
			}
		}
	}
	return true
}

// fitsNow reports whether a task of s could be offered without a claim.
func (a *Allocator) fitsNow(c *client, s *shape) bool {
	if a.fullLimit(c, s) != nil || a.lacksHeadroom(c, s) {
		return false
	}
	for i := range a.keeping.roomy.All() {
		g, k := a.agents.list[i], a.keeping.On(i)
		if k != nil && !a.sched.marked.Has(i) && !a.sched.fresh.Has(c.index) { // else c would have got what is free there
			continue
		}
		if a.fits(c, g, s.Unit, g.free) && a.mayKeep(c, s, g) && (k == nil || a.usable(c, g.free).ContainsQuantities(s.Unit.Add(a.keptOn(g, k)))) {
			return true
		}
	}
	return false
}

// mayKeep reports whether a task of s could run on g if nothing were used there.
func (a *Allocator) mayKeep(c *client, s *shape, g *agent) bool {
	return g.offerable && a.hidden(c, g) == 0 && a.fits(c, g, s.Unit, g.total) && (c.constraints == nil || c.constraints.allow(g)) && s.allows(g)
}

// refusesTask reports whether c has refused room for a task of s on g.
func (a *Allocator) refusesTask(c *client, s *shape, g *agent) bool {
	return a.refusals.Refuses(g.index, c.index, nil) &&
		a.refusals.Refuses(g.index, c.index, a.sizes.Bundle(a.needed(a.usable(c, g.total), resource.Resources{}, s.Unit)))
}

// fits reports whether unit fits into the part of b that c could have; b is a part of g.
func (a *Allocator) fits(c *client, g *agent, unit resource.Quantities, b *amount.Bundle) bool {
	r := a.usable(c, b)
	if c.constraints == nil || !c.constraints.narrows {
		return r.ContainsQuantities(unit)
	}
	return slices.ContainsFunc(c.constraints.groups, func(gr *group) bool {
		if !gr.holds(g) {
			return false
		}
		n := a.narrow(gr, a.sizes.Bundle(r)).Res
		return n.ContainsQuantities(unit) && n.ContainsQuantities(gr.AtLeast)
	})
}

// usable returns the part of b that c may have and can handle.
func (a *Allocator) usable(c *client, b *amount.Bundle) resource.Resources {
	if b.Kinds&^amount.Other == 0 {
		return b.Res
	}
	return b.Res.Filter(c.canUse)
}

// canUse reports whether c may have e and can handle it.
func (c *client) canUse(e resource.Resource) bool {
	owner := e.Owner()
	return (owner == "" || c.role.name.IsWithin(owner)) && lacks(amount.KindOf(&e), c.framework.caps) == 0
}
