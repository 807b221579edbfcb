package offer

import (
	"cmp"
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
)

// Reclaim is a preemption plan from [Allocator.ReclaimGuarantees] or [Allocator.ReclaimShares]. The allocator does not carry it out: the
// caller chooses tasks that cover the amounts, and asks them to leave or kills them.
type Reclaim struct {
	// Give lists the resources to preempt, sorted by framework, role and agent.
	Give []GiveBack
	// Short is the amount that is still missing after that, because no other role has more than it is entitled to.
	Short resource.Quantities
}

// GiveBack is an amount to preempt from one framework, in one role and on one agent. It has only unreserved, non-revocable scalars. See
// [Reclaim].
type GiveBack struct {
	Allocation
	Resources resource.Quantities
}

// ReclaimGuarantees computes which resources must be preempted so that all quota guarantees can be met. It changes nothing: you preempt the
// tasks and release their resources.
//
// A guarantee needs both free resources and unused quota below the limits of its role and its ancestors. The result lists exactly the
// missing amounts, in whole units for [Rules.Integral]. It never leaves another guarantee less met, and omits outstanding offers, which
// return by themselves.
//
// Victims are chosen by lowest priority, then by the highest weighted share of the role, the highest share of the framework, and the
// largest allocation, so that few are affected. The freed resources are on agents that [Ranking.Allow] permits, but may not suit a
// framework's constraints or task sizes, because only sums are compared.
func (a *Allocator) ReclaimGuarantees() Reclaim {
	p := a.newPlan()
	f := p.a
	var short amount.Vec
	for i := range f.sizes.Len() {
		for _, n := range slices.Backward(f.sortedRoles()) { // children before their parents
			x := f.quota.Account(n.index, i)
			if missing := x.Need - x.Room; missing > 0 && x.Need > 0 { // the limit leaves too little room for the guarantees
				short.Set(i, short.Get(i)+p.take(n, i, missing))
			}
		}
		if f.quota.HasPools() {
			short.Set(i, short.Get(i)+p.takeInPools(i))
		} else if missing := f.quota.Lacking().Get(i) - f.quota.Free.Get(i); missing > 0 {
			short.Set(i, short.Get(i)+p.take(nil, i, missing))
		}
	}
	return p.result(&short)
}

// reclaiming builds a Reclaim. It applies each step to the quota of a fork of the allocator.
type reclaiming struct {
	a     *Allocator
	uses  []*use // in the order in which they are asked
	taken map[*use]amount.Vec
	own   map[*node]*amount.Vec // holdings of the role itself
	all   map[*node]*amount.Vec // holdings of the role and the roles below it
}

// newPlan lists the uses that can give resources back, the largest holders first.
func (a *Allocator) newPlan() *reclaiming {
	p := &reclaiming{a: a.Fork(), taken: make(map[*use]amount.Vec), own: make(map[*node]*amount.Vec), all: make(map[*node]*amount.Vec)}
	f := p.a
	for n := range f.roles.all() {
		own, all := f.order.HeldBy(n.index).Vec(), f.weighs(n)
		p.own[n], p.all[n] = &own, &all
	}
	for g := range f.agents.all() {
		if g.over || !g.offerable {
			continue
		}
		for _, u := range g.uses {
			if !u.b.Unres.IsZero() {
				p.uses = append(p.uses, u)
			}
		}
	}
	ofRole, ofClient := make(map[*node]float64), make(map[*client]float64)
	for _, u := range p.uses {
		c := u.client
		held := f.order.Held(c.index).View()
		ofRole[c.role], ofClient[c] = p.shareOf(c.role), f.order.ShareOf(&held)
	}
	slices.SortFunc(p.uses, func(x, y *use) int {
		return cmp.Or(
			cmp.Compare(f.order.Priority(x.client.index), f.order.Priority(y.client.index)),
			cmp.Compare(ofRole[y.client.role], ofRole[x.client.role]), cmp.Compare(x.client.role.name, y.client.role.name),
			cmp.Compare(ofClient[y.client], ofClient[x.client]), cmp.Compare(x.client.framework.id, y.client.framework.id),
			cmp.Compare(f.order.ShareOf(&y.b.Unres), f.order.ShareOf(&x.b.Unres)), cmp.Compare(x.agent.id, y.agent.id),
		)
	})
	return p
}

// shareOf returns the weighted dominant share of n, including the roles below it.
func (p *reclaiming) shareOf(n *node) float64 {
	return p.a.order.ShareOf(p.all[n]) / p.a.set.weights.Of(n.name)
}

// take takes q of name i from the uses below top (nil is the root). It does not increase the unmet guarantees of roles below top. It
// returns the amount that it could not take.
func (p *reclaiming) take(top *node, i int, q int64) int64 {
	for _, u := range p.uses {
		if q <= 0 {
			break
		}
		if !u.client.role.within(top) {
			continue
		}
		spare := p.spare(u, top, i)
		if got := p.whole(i, min(q, spare), spare); got > 0 {
			p.give(u, i, got)
			q -= got
		}
	}
	return max(q, 0)
}

// takeInPools is like take for the whole cluster. It takes only what gives an unmet guarantee room in its pool.
func (p *reclaiming) takeInPools(i int) (short int64) {
	quota, freed := &p.a.quota, map[*agent]int64{}
	free := func(g *agent, more int64) {
		freed[g] += more
		v := g.free.Unres.Clone()
		v.Set(i, v.Get(i)+freed[g])
		quota.SetFreeInPools(g.index, &v)
	}
	for n := range p.a.roles.all() {
		quota.Alive(n.index, p.a.since()) // expired guarantees count, too
	}
	for _, u := range p.uses {
		taken := p.taken[u]
		free(u.agent, taken.Get(i))
	}
	for _, u := range p.uses {
		before, spare := quota.Unheld(i), p.spare(u, nil, i)
		if before == 0 {
			break
		}
		free(u.agent, spare)
		got := p.whole(i, before-quota.Unheld(i), spare)
		free(u.agent, got-spare)
		p.give(u, i, got)
	}
	return quota.Unheld(i)
}

// spare returns how much of name i a use can give back without harming a guarantee between its role and top.
func (p *reclaiming) spare(u *use, top *node, i int) int64 {
	taken := p.taken[u]
	spare := u.b.Unres.Get(i) - taken.Get(i)
	for n := u.client.role; n != top; n = n.parent {
		x := p.a.quota.Account(n.index, i)
		spare = min(spare, x.Need-(x.Guarantee-x.Consumed))
	}
	return max(spare, 0)
}

// whole rounds q of an integral name up to a whole unit, or down if not enough is available.
func (p *reclaiming) whole(i int, q, most int64) int64 {
	if rest := q % 1000; rest > 0 && slices.Contains(p.a.rules.Integral, p.a.sizes.Name(i)) {
		if q += 1000 - rest; q > most {
			q -= 1000
		}
	}
	return q
}

// give records q of name i as given back.
func (p *reclaiming) give(u *use, i int, q int64) {
	taken := p.taken[u]
	taken.Set(i, taken.Get(i)+q)
	p.taken[u] = taken
	p.move(u.client.role, i, -q)
}

// move adds q of name i to the holdings of role r.
func (p *reclaiming) move(r *node, i int, q int64) {
	sign, v := 1, amount.Vec{}
	if q < 0 {
		sign, q = -1, -q
	}
	v.Set(i, q)
	amount.Add(&p.a.quota.Free, &v, -sign)
	p.a.quota.Consume(r.index, &v, sign)
	amount.Add(p.own[r], &v, sign)
	for n := r; n != nil; n = n.parent {
		amount.Add(p.all[n], &v, sign)
	}
}

// result lists what was taken.
func (p *reclaiming) result(short *amount.Vec) Reclaim {
	r := Reclaim{Short: p.a.sizes.Quantities(short)}
	for _, u := range p.uses {
		if taken := p.taken[u]; !taken.IsZero() {
			al := Allocation{Framework: u.client.framework.id, Role: u.client.role.name, Agent: u.agent.id}
			r.Give = append(r.Give, GiveBack{al, p.a.sizes.Quantities(&taken)})
		}
	}
	slices.SortFunc(r.Give, func(x, y GiveBack) int { return x.compare(y.Allocation) })
	return r
}
