package offer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A Hint tells the allocator which tasks of a framework wait in a role: Count times Unit ([docs/allocator.md §6]). It avoids offers that
// would be declined, and is no promise. Without a hint a framework is offered whole agents. With it an offer has at most the resources
// that Count tasks need. Set it with [Allocator.SetHint].
//
// Such an offer has only volumes, the resources that Unit names, and cpus and mem, which every task needs. If Unit does not name cpus or
// mem, the offer has a proportional part of it. Use constraints to select agents.
//
// [docs/allocator.md §6]: https://github.com/proffer-go/proffer/blob/main/docs/allocator.md#6-hints-and-hoarding
type Hint struct {
	Unit  resource.Quantities `json:"unit"`  // of one task; ranges and sets count their members
	Count int                 `json:"count"` // how many such tasks wait; with 0 nothing is offered
}

// SetHint sets the hint of a framework for a role; nil removes it. Frameworks renew it when they launch tasks. The error wraps
// ErrUnknownFramework, ErrNotSubscribed, or ErrSpec if the unit is empty or the count negative.
func (a *Allocator) SetHint(now Time, f FrameworkID, r role.Name, h *Hint) error {
	clients, err := a.clientsOf(f, []role.Name{r})
	if err == nil && h != nil && (h.Unit.IsEmpty() || h.Count < 0) {
		err = fmt.Errorf("hint of %d times %s: %w", h.Count, h.Unit, ErrSpec)
	}
	if err != nil {
		return fmt.Errorf("set hint of framework %q: %w", f, err)
	}
	a.advance(now)
	c := clients[0]
	if h != nil {
		h = new(*h)
	}
	a.setHint(c, h)
	if a.order.Wake(c.index) || a.rules.Hints && a.rules.Triggers == OnChange {
		a.requestFor(c)
	}
	return nil
}

// fitHint checks gate 12. It refuses an agent on which no unit fits. Of other agents it offers only the resources for waiting units
// that have no offer yet.
func (r *run) fitHint(c *client, g *agent, v *verdict) {
	a, wait, fit := r.a, c.hint.Count, unitsIn(v.Res, c.hint.Unit)
	for _, o := range c.offers {
		if o.agent != g || o.run != r.number {
			wait -= unitsIn(o.b.Res, c.hint.Unit)
		}
	}
	var piece resource.Resources // of the same agent and run: the two make one offer
	if a.rules.HintExact {
		piece = r.withPiece(c, g, a.sizes.Nothing)
		fit = unitsIn(v.Res.Add(piece), c.hint.Unit)
	}
	switch {
	case wait <= 0:
		v.gate, v.sated = GateHint, true
		return
	case fit == 0:
		v.gate = GateHint
		return
	case a.rules.HintExact:
		a.cutToNeed(c, g, v, piece, wait)
	case fit > wait && v.Kinds&^amount.Other == 0:
		a.cutToUnits(v, c.hint.Unit, wait)
	}
	if !a.passesHinted(c, g, v.Bundle) {
		v.gate, v.short = GateHint, true
	}
}

// passesHinted is like passesMinimum, for offers that a hint may have cut. The resources of a whole task always suffice, unless c has
// a minimum of its own.
func (a *Allocator) passesHinted(c *client, g *agent, b *amount.Bundle) bool {
	if a.rules.HintExact && c.hint != nil && c.minimum == nil {
		return !b.Res.IsEmpty()
	}
	return a.passesMinimum(c, g, b)
}

// unitsIn counts how often unit fits into r.
func unitsIn(r resource.Resources, unit resource.Quantities) int {
	has, least := r.Quantities(), int64(-1)
	for name, q := range unit.All() {
		if n := int64(has.Get(name)) / int64(q); least < 0 || n < least {
			least = n
		}
	}
	return int(max(least, 0))
}

// waits returns how many units of c's hint have no offer yet. c has a hint.
func (a *Allocator) waits(c *client) int {
	n := c.hint.Count
	for _, o := range c.offers {
		n -= unitsIn(o.b.Res, c.hint.Unit)
	}
	return n
}

// cutToUnits cuts v to n units. Names that the unit lacks are cut to the largest fraction that the units take of any name.
func (a *Allocator) cutToUnits(v *verdict, unit resource.Quantities, n int) {
	part, whole := mostOf(v.Res.Quantities(), unit, n, "")
	target := v.Unres.Clone()
	for i := range a.sizes.Len() {
		name, q := a.sizes.Name(i), target.Get(i)
		if need := a.wholeUp(name, unit.Get(name)*resource.Scalar(n)); need > 0 {
			target.Set(i, min(int64(need), q))
		} else {
			target.Set(i, amount.Portion(q, part, whole))
		}
	}
	kept := a.sizes.Shrink(v.Res.Filter(amount.Rationed), &target)
	for e := range v.Res.Items() {
		members := -1
		if u := int64(unit.Get(e.Name())); u > 0 {
			members = int(u * int64(n) / 1000)
		}
		kept = kept.Add(amount.Members(e, members, part, whole))
	}
	v.cutTo(a.sizes.Bundle(kept))
}

// wholeUp rounds the need of an integral name up, because units would not fit if it were rounded down.
func (a *Allocator) wholeUp(name string, need resource.Scalar) resource.Scalar {
	if rest := need % 1000; rest > 0 && slices.Contains(a.rules.Integral, name) {
		return need + 1000 - rest
	}
	return need
}

// cutTo cuts v to b, a part of it.
func (v *verdict) cutTo(b *amount.Bundle) { v.Bundle, v.Sure = b, amount.Lowest(&v.Sure, &b.Unres) }

// cutToNeed implements Rules.HintExact: it cuts v to the resources that wait units need. It takes reserved resources first and
// revocable ones last, to leave others as much as possible. Volumes stay whole, because they have data of the role. piece is the part
// of the agent that c got earlier in this run.
func (a *Allocator) cutToNeed(c *client, g *agent, v *verdict, piece resource.Resources, wait int) {
	need := func(r resource.Resources) resource.Resources {
		return a.needed(r, piece, c.hint.Unit, min(wait, unitsIn(r.Add(piece), c.hint.Unit)))
	}
	cut := need(v.Res)
	if regular := cut.NonRevocable(); a.splits(v.Bundle) && !regular.IsEmpty() && a.refusals.Refuses(g.index, c.index, a.sizes.Bundle(regular)) {
		// The revocable part has refusals of its own: it is offered if the tasks fit into it alone.
		if r := v.Res.Revocable(); unitsIn(r.Add(piece), c.hint.Unit) > 0 {
			cut = need(r)
		}
	}
	if !cut.Equal(v.Res) {
		v.cutTo(a.sizes.Bundle(cut))
	}
}

// needed returns the part of r that n units need in addition to piece.
func (a *Allocator) needed(r, piece resource.Resources, unit resource.Quantities, n int) resource.Resources {
	got := r.Filter(func(e resource.Resource) bool { return e.Shared || e.Disk != nil && e.Disk.Persistence != nil })
	total, has, enough := withoutVolumes(r.Add(piece)), withoutVolumes(piece), true
	for name, need := range needs(total, unit, n).All() {
		if unit.Get(name) > 0 {
			need = a.wholeUp(name, need)
		}
		if need -= has.Get(name); need > 0 {
			got = got.Add(takeName(r, name, need))
			enough = false
		}
	}
	if enough { // piece suffices
		return resource.Resources{}
	}
	return got
}

// needs returns the part of total that n units need. No task runs without cpus and mem. If the unit lacks one of them, it gets the
// same fraction of it as of the other one, or else the largest fraction that it takes of any name.
func needs(total, unit resource.Quantities, n int) resource.Quantities {
	var list []resource.Quantity
	for name, q := range unit.All() {
		list = append(list, resource.Quantity{Name: name, Amount: q * resource.Scalar(n)})
	}
	for _, pair := range [][2]string{{"cpus", "mem"}, {"mem", "cpus"}} {
		name, other := pair[0], pair[1]
		if unit.Get(name) > 0 || total.Get(name) == 0 {
			continue
		}
		part, whole := mostOf(total, unit, n, other)
		list = append(list, resource.Quantity{Name: name, Amount: resource.Scalar(amount.Portion(int64(total.Get(name)), min(part, whole), whole))})
	}
	return resource.SumQuantities(list...)
}

// mostOf returns the fraction of total that n units take of name. If they take none of it, it returns the largest fraction that they
// take of any name.
func mostOf(total, unit resource.Quantities, n int, name string) (part, whole int64) {
	whole = 1
	for like, q := range unit.All() {
		p, all := int64(q)*int64(n), int64(total.Get(like))
		if (like == name || unit.Get(name) == 0) && amount.Smaller(part, whole, p, all) {
			part, whole = p, all
		}
	}
	return part, whole
}

func withoutVolumes(r resource.Resources) resource.Quantities {
	return r.Filter(func(e resource.Resource) bool { return !e.Shared && (e.Disk == nil || e.Disk.Persistence == nil) }).Quantities()
}

// takeName returns the part of r that covers need of one name.
func takeName(r resource.Resources, name string, need resource.Scalar) (got resource.Resources) {
	var soft, hard []resource.Item
	var sum resource.Scalar
	for e := range r.Items() {
		switch {
		case e.Name() != name || isVolume(e):
		case e.Kind() == resource.KindScalar && !e.IsDivisible():
			hard = append(hard, e)
		default:
			soft = append(soft, e)
			sum += amountOf(e)
		}
	}
	slices.SortStableFunc(hard, func(x, y resource.Item) int { return cmp.Compare(x.Quantity(), y.Quantity()) })
	if i := slices.IndexFunc(hard, func(e resource.Item) bool { return e.Quantity() >= need }); sum < need && i >= 0 {
		return hard[i].Resources()
	}
	slices.SortStableFunc(soft, func(x, y resource.Item) int { return cmp.Compare(rank(x), rank(y)) })
	for _, e := range soft {
		if need <= 0 {
			return got
		}
		if e.Kind() == resource.KindScalar {
			got = got.Add(e.Resources().ShrinkTo(resource.SumQuantities(resource.Quantity{Name: name, Amount: need}), nil))
		} else {
			got = got.Add(e.First(uint64((need + 999) / 1000)))
		}
		need -= amountOf(e)
	}
	for i := len(hard) - 1; i >= 0 && need > 0; i-- {
		got = got.Add(hard[i].Resources())
		need -= hard[i].Quantity()
	}
	return got
}

// rank orders entries: reserved, then unreserved, then revocable.
func rank(e resource.Item) int {
	switch {
	case e.IsReserved():
		return 0
	case e.IsRevocable():
		return 2
	}
	return 1
}

func isVolume(e resource.Item) bool { return e.IsShared() || e.IsPersistentVolume() }

// amountOf returns the amount of e that units can use: a scalar, or the count of members.
func amountOf(e resource.Item) resource.Scalar {
	if e.Kind() == resource.KindScalar {
		return e.Quantity()
	}
	return resource.Whole(int64(min(e.Members(), 1<<40)))
}
