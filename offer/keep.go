package offer

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
	"github.com/proffer-go/proffer/resource"
)

// This file implements Rules.KeepWhole (docs/allocator.md §6). It keeps an agent for a client whose tasks fit into the free resources
// of no agent. So the resources that small tasks free there add up, instead of going to the next small task.
//
// At the end of each run a listed client starves if a unit of its Hint fits into the free part of no agent, but into the total of some
// agent. Such clients get an agent in the order of their shares: the one that lacks least, and among equals the one with the smallest
// id. Other clients are not offered (GateKept) the resources there that the client could use, unless they fill a guarantee or their
// share is lower. The agent is released when the client was offered it, waits for nothing more or is not listed; when a unit no longer
// fits into its total or the client refused some of it; and after Rules.KeepWhole. If the agent was kept in vain, the client gets no
// other one for as long again. After a timeout it then gets the next agent by id.

// keeping has the clients that agents are kept for.
type keeping struct {
	kept   []*client  // clients with a kept agent, in the order in which they got it
	rooms  []keptRoom // the oldest first
	hinted []*client  // with a hint, in the order in which they got it
}

// kept is a client's record about kept agents.
type kept struct {
	agent *agent  // kept for the client; nil: no agent
	since Time    // when the agent was kept
	not   Time    // no agent is kept before this time
	vain  AgentID // the last agent whose time ran out
}

// setHint changes the hint of c. The list of clients with a hint has the order in which they got it.
func (a *Allocator) setHint(c *client, h *Hint) {
	old := c.hint
	c.hint = h
	a.order.SetHinted(c.index, h != nil && a.rules.Hints && !a.uncorrected())
	switch {
	case a.rules.KeepWhole <= 0:
	case old == nil && h != nil:
		a.keeping.hinted = append(a.keeping.hinted, c)
	case old != nil && h == nil:
		a.keeping.hinted = slices.DeleteFunc(a.keeping.hinted, func(other *client) bool { return other == c })
	}
	a.review(c)
}

// reshaped records that the resources of g changed, or the clients that may be offered it. everyAgent stands for all agents.
func (a *Allocator) reshaped(g *agent) {
	if g != everyAgent {
		a.review(g.keptFor)
		return
	}
	for _, c := range slices.Clone(a.keeping.kept) {
		a.review(c)
	}
}

// review releases the agent that is kept for c if there is no more reason to keep it.
func (a *Allocator) review(c *client) {
	a.reviewRoom(c)
	if c == nil || c.keep.agent == nil || a.mayKeep(c, c.keep.agent) && a.waits(c) > 0 {
		return
	}
	a.changed(a.letGo(c, false))
}

// letGo stops keeping an agent for c and returns it.
func (a *Allocator) letGo(c *client, served bool) *agent {
	g := c.keep.agent
	g.keptFor, c.keep.agent = nil, nil
	a.keeping.kept = slices.DeleteFunc(a.keeping.kept, func(other *client) bool { return other == c })
	if !served {
		c.keep.not = a.now.Add(a.now.Sub(c.keep.since))
	}
	return g
}

// nextLetGo returns when the time of the agent that was kept first is over.
func (a *Allocator) nextLetGo() (Time, bool) {
	if len(a.keeping.kept) == 0 {
		return 0, false
	}
	return a.keeping.kept[0].keep.since.Add(a.rules.KeepWhole), true
}

// endKeeping releases agents after their time.
func (a *Allocator) endKeeping() {
	for end, any := a.nextLetGo(); any && end <= a.now; end, any = a.nextLetGo() {
		c := a.keeping.kept[0]
		if !a.uncorrected() {
			c.keep.vain = c.keep.agent.id
		}
		a.changed(a.letGo(c, false))
	}
}

// keepWhole ends a run: it releases agents that served their purpose, for the next run to visit, and keeps others.
func (a *Allocator) keepWhole() {
	for _, c := range slices.Clone(a.keeping.kept) {
		if a.served(c) || a.waits(c) <= 0 {
			a.run.again.Add(a.letGo(c, true).index)
			c.keep.vain = ""
		}
	}
	if len(a.keeping.hinted) == 0 || len(a.keeping.kept) >= a.mostKept() {
		return
	}
	try := func(c *client) (more bool) {
		if c.keep.agent == nil && c.keep.not <= a.now && c.listed() {
			a.keepFor(c)
		}
		return len(a.keeping.kept) < a.mostKept()
	}
	if a.uncorrected() {
		slices.Values(a.keeping.hinted)(try)
		return
	}
	who := next.Who{Run: a.figures.Runs}
	for _, c := range a.keeping.hinted {
		who.Only[0].Add(c.index)
	}
	a.order.Ask(&who, func(c int32) bool { return try(a.clients.list[c]) })
}

// mostKept returns how many agents may be kept at once.
func (a *Allocator) mostKept() int {
	if most := a.bounds.KeptWhole; most > 0 {
		return most
	}
	return max(a.agents.len()/10, 1)
}

// served reports whether this run offered c a part of the agent that is kept for it.
func (a *Allocator) served(c *client) bool {
	return slices.ContainsFunc(c.offers, func(o *offer) bool { return o.agent == c.keep.agent && o.run == a.figures.Runs })
}

// keepFor keeps an agent for c if c starves and there is a suitable one.
func (a *Allocator) keepFor(c *client) {
	k := &c.keep
	if a.waits(c) <= 0 || !a.hasRoomFor(c) {
		return
	}
	var best *agent
	part, whole := int64(0), int64(1)
	isBetter := func(g *agent, p, w int64) bool {
		if k.vain == "" {
			return amount.Smaller(p, w, part, whole) || !amount.Smaller(part, whole, p, w) && g.id < best.id
		}
		if (g.id > k.vain) != (best.id > k.vain) { // tasks that never end may block an agent, so each one is tried in turn
			return g.id > k.vain
		}
		return g.id < best.id
	}
	for g := range a.agents.all() {
		switch {
		case g.keptFor != nil || !a.fitsWhole(c, g):
			continue
		case a.fits(c, g, g.free):
			return
		case a.refusals.Refuses(g.index, c.index, nil):
			continue
		}
		if p, w := a.lack(c, g); best == nil || isBetter(g, p, w) {
			best, part, whole = g, p, w
		}
	}
	if best != nil {
		k.agent, k.since, best.keptFor = best, a.now, c
		a.keeping.kept = append(a.keeping.kept, c)
	}
}

// mayKeep reports whether g may be kept for c.
func (a *Allocator) mayKeep(c *client, g *agent) bool {
	return c.listed() && c.hint != nil && a.fitsWhole(c, g) && !a.refusals.Refuses(g.index, c.index, nil)
}

// hasRoomFor reports whether the limits of c's role and the roles above it have room for a unit.
func (a *Allocator) hasRoomFor(c *client) bool {
	for name, q := range c.hint.Unit.All() {
		if i, known := a.sizes.Find(name); known && !a.hasRoom(c.role, i, int64(q)) {
			return false
		}
	}
	return true
}

// fitsWhole reports whether a unit would fit on g if nothing were used there.
func (a *Allocator) fitsWhole(c *client, g *agent) bool {
	return g.offerable && (c.constraints == nil || c.constraints.allow(g)) && a.hidden(c, g) == 0 && a.fits(c, g, g.total)
}

// fits reports whether a unit fits into the part of b that c could have; b is a part of g.
func (a *Allocator) fits(c *client, g *agent, b *amount.Bundle) bool {
	r := a.usable(c, b)
	if c.constraints == nil || !c.constraints.narrows {
		return r.ContainsQuantities(c.hint.Unit)
	}
	return slices.ContainsFunc(c.constraints.groups, func(gr *group) bool {
		if !gr.holds(g) {
			return false
		}
		n := a.narrow(gr, a.sizes.Bundle(r)).Res
		return n.ContainsQuantities(c.hint.Unit) && n.ContainsQuantities(gr.AtLeast)
	})
}

// lack returns the largest fraction of a name of the unit that is not free on g for c.
func (a *Allocator) lack(c *client, g *agent) (part, whole int64) {
	r := a.usable(c, g.free)
	part, whole = 0, 1
	for name, q := range c.hint.Unit.All() {
		if p := int64(q - min(r.Quantity(name), q)); amount.Smaller(part, whole, p, int64(q)) {
			part, whole = p, int64(q)
		}
	}
	return part, whole
}

// usable returns the part of b that c may have and can handle.
func (a *Allocator) usable(c *client, b *amount.Bundle) resource.Resources {
	if b.Kinds&^amount.Other == 0 {
		return b.Res
	}
	return b.Res.Filter(func(e resource.Resource) bool { return c.canUse(e) })
}

// canUse reports whether c may have e and can handle it.
func (c *client) canUse(e resource.Resource) bool {
	owner := e.Owner()
	return (owner == "" || c.role.name.IsWithin(owner)) && lacks(amount.KindOf(&e), c.framework.caps) == 0
}

// leaveKept checks gate 13. If an agent is kept for another client, it offers only resources that this client cannot use. It does not
// apply to an offer that fills another role's guarantee, nor to a client with a lower share.
func (a *Allocator) leaveKept(c *client, g *agent, v *verdict) {
	if a.isGuaranteedBeside(c, g.keptFor, v) || !a.uncorrected() && a.isPoorer(c, g.keptFor) {
		return
	}
	v.Bundle = a.sizes.Bundle(v.Res.Filter(func(e resource.Resource) bool { return !g.keptFor.canUse(e) }))
	if !a.passesMinimum(c, g, v.Bundle) {
		v.gate = GateKept
	}
}

// isGuaranteedBeside reports whether v fills a guarantee of c that does not serve keeper, too.
func (a *Allocator) isGuaranteedBeside(c, keeper *client, v *verdict) bool {
	if v.Sure.IsZero() || a.uncorrected() {
		return !v.Sure.IsZero()
	}
	for n := c.role; n != nil && !keeper.role.name.IsWithin(n.name); n = n.parent {
		if a.quota.IsUnmet(n.index) {
			return true
		}
	}
	return false
}
