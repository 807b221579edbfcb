package offer

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Hoard describes the unanswered offers of one framework in one role, and who could use their resources. [Allocator.Hoarding] returns it.
type Hoard struct {
	Framework FrameworkID
	Role      role.Name
	Offers    []OfferID          // sorted
	Oldest    Time               // when the oldest of them was made
	For       time.Duration      // the age of that offer
	Resources resource.Resources // the sum of the offers
	From      []Deprived         // the clients that could use these resources, sorted by framework and role
}

// Deprived is a client that could be offered some resources of a [Hoard], if they were free.
type Deprived struct {
	Framework FrameworkID
	Role      role.Name
	Agents    []AgentID          // the agents with those resources, sorted
	Resources resource.Resources // its offers of those agents, if it were served first on each
}

// Hoarding lists the clients that hold unanswered offers, oldest offer first, and for each the other clients that could use those
// resources. It changes nothing. It forks the allocator, and checks every client against each offered agent, so call it for diagnosis, not
// in every cycle.
func (a *Allocator) Hoarding(now Time) []Hoard {
	var rows []Hoard
	for f := a.Fork(); f != nil; f = f.lender.borrowers {
		for c := range f.clients.all() {
			if len(c.offers) > 0 {
				rows = append(rows, f.hoard(now, c))
			}
		}
	}
	slices.SortFunc(rows, func(x, y Hoard) int {
		return cmp.Or(cmp.Compare(x.Oldest, y.Oldest), cmp.Compare(x.Framework, y.Framework), cmp.Compare(x.Role, y.Role))
	})
	return rows
}

// hoard returns the Hoard of c; a is a fork.
func (a *Allocator) hoard(now Time, c *client) Hoard {
	out := byID(c.offers)
	row := Hoard{Framework: c.framework.id, Role: c.role.name, Oldest: out[0].made}
	byAgent := make(map[*agent][]*offer)
	for _, o := range out {
		row.Offers = append(row.Offers, o.id)
		row.Oldest = min(row.Oldest, o.made)
		row.Resources = row.Resources.Add(o.b.Res)
		byAgent[o.agent] = append(byAgent[o.agent], o)
	}
	row.For = max(now, a.now).Sub(row.Oldest)
	deprived := make(map[*client]Deprived)
	for _, g := range slices.SortedFunc(maps.Keys(byAgent), func(g, h *agent) int { return cmp.Compare(g.id, h.id) }) {
		a.deprive(c, g, byAgent[g], deprived)
	}
	row.From = slices.SortedFunc(maps.Values(deprived), func(x, y Deprived) int {
		return cmp.Or(cmp.Compare(x.Framework, y.Framework), cmp.Compare(x.Role, y.Role))
	})
	return row
}

// deprive adds to found the clients that would get more of g if these offers of c were free. It restores the allocator afterwards.
func (a *Allocator) deprive(c *client, g *agent, offers []*offer, found map[*client]Deprived) {
	if !g.offerable {
		return
	}
	before := make(map[*client]resource.Resources)
	others := func(do func(d *client, get resource.Resources)) {
		for d := range a.clients.all() {
			if d == c || !d.listed() {
				continue
			}
			if v := a.lookBoth(d, g); v.gate == 0 {
				do(d, v.Res)
			}
		}
	}
	others(func(d *client, get resource.Resources) { before[d] = get })
	held := make([]*amount.Bundle, len(offers))
	for i, o := range offers {
		held[i], o.b = o.b, a.sizes.Nothing
		a.hold(c, g, held[i], -1)
	}
	a.refill(g)
	others(func(d *client, get resource.Resources) {
		if before[d].Contains(get) {
			return
		}
		x := found[d]
		found[d] = Deprived{d.framework.id, d.role.name, append(x.Agents, g.id), x.Resources.Add(get)}
	})
	for i, o := range offers {
		a.hold(c, g, held[i], 1)
		o.b = held[i]
	}
	a.refill(g)
}
