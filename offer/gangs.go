package offer

import (
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
	"github.com/proffer-go/proffer/resource"
)

// This file offers room to gangs, whose members start together (docs/allocator.md §6).

// gang is the job whose members a look is for.
type gang struct {
	shape   *shape // nil: the look is for single tasks
	members int    // that have no place yet
}

// offerGangs ends a run. It offers the free room to the gangs of these clients, one gang at a time in the order of the shares. Poorer
// clients have had their turn, and claims have kept the room from richer ones.
func (r *run) offerGangs(clients []*client) {
	if len(clients) == 0 {
		return
	}
	who := next.Who{Run: r.number}
	for _, c := range clients {
		if c.gangs {
			who.Only[0].Add(c.index)
		}
	}
	if who.Only[0] == nil {
		return
	}
	r.stage, r.apart = fairShare, true
	if len(r.list) == 0 && r.a.quota.Count > 0 {
		r.a.quota.Begin(&r.quota, r.a.headroom)
	}
	for more := true; more; r.flush() {
		more = false
		r.a.order.Ask(&who, func(i int32) bool {
			c := r.a.clients.list[i]
			wait := c.waiting(nil)
			for at := 0; at < len(c.shapes) && !more; at++ {
				s := &c.shapes[at]
				more = s.Members > 1 && wait[at] >= s.Members && r.a.isPossible(c, s) && r.offerGang(c, at)
			}
			if !more {
				who.Not[0].Add(i)
			}
			return !more
		})
	}
	r.gang, r.apart = gang{}, false
}

// offerGang offers room for all members of a job of shape i, or nothing. It takes the room of its claim first.
func (r *run) offerGang(c *client, i int) bool {
	a, s, k := r.a, &c.shapes[i], r.a.keeping.Of(c.index)
	var agents []*agent
	var parts []verdict
	var sum resource.Resources
	r.gang = gang{s, s.Members}
	try := func(g *agent) {
		if r.gang.members == 0 || !g.offerable || !g.free.Res.ContainsQuantities(s.Unit) || !s.allows(g) {
			return
		}
		if v := r.look(c, g); v.gate == 0 {
			agents, parts, sum = append(agents, g), append(parts, v), sum.Add(v.Res.Filter(amount.Rationed))
			r.gang.members -= min(s.membersIn(v.Res), r.gang.members)
		}
	}
	isOwn := k != nil && k.Shape == i
	for at := 0; isOwn && at < len(k.On); at++ {
		try(a.agents.list[k.On[at].Agent])
	}
	for g := range a.keeping.roomy.All() {
		if !isOwn || k.MembersOn(g) == 0 {
			try(a.agents.list[g])
		}
	}
	if r.gang.members > 0 || a.quota.Count > 0 && !r.quota.Rest(c.role.index, a.sizes.Bundle(sum)).Res.Equal(sum) {
		return false
	}
	if isOwn || k == nil {
		r.serveClaim(c, i, agents[0])
	}
	for at, g := range agents {
		r.give(c, g, &parts[at])
	}
	return true
}

// fitGang is fitHint for members of a gang.
func (r *run) fitGang(v *verdict) {
	s := r.gang.shape
	if n := min(s.membersIn(v.Res), r.gang.members); n > 0 {
		v.cutTo(r.a.sizes.Bundle(r.a.needed(v.Res, resource.Resources{}, amount.Times(s.Unit, n))))
	} else {
		v.gate = GateHint
	}
}
