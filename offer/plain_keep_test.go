package offer_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file is Rules.KeepWhole of the plain allocator (docs/allocator.md §6).

// plainKept is an agent that is kept for a client.
type plainKept struct {
	key
	agent offer.AgentID
	since offer.Time
}

// keptFor tells for whom an agent is kept.
func (p *plain) keptFor(id offer.AgentID) (key, bool) {
	for _, x := range p.kept {
		if x.agent == id {
			return x.key, true
		}
	}
	return key{}, false
}

// usable is what k may have of r and can handle.
func (p *plain) usable(k key, r resource.Resources) resource.Resources {
	caps := p.fws[k.f].Capabilities
	return r.AllocatableTo(k.r).Filter(func(e resource.Resource) bool {
		return (!e.Shared || caps&offer.SharedResources != 0) && (!e.Revocable || caps&offer.RevocableResources != 0) &&
			(len(e.Reservations) < 2 || caps&offer.ReservationRefinement != 0)
	})
}

// leaveKept is gate 13.
func (p *plain) leaveKept(k key, g *plainAgent, r resource.Resources) resource.Resources {
	owner, kept := p.keptFor(g.ID)
	if !kept || owner == k || p.poorer(k, owner) {
		return r
	}
	if p.guaranteedBeside(k, owner, r) {
		return r
	}
	return r.SubSaturating(p.usable(owner, r))
}

// guaranteedBeside reports whether r fills a guarantee of k, and k has an unmet one that does not serve owner.
func (p *plain) guaranteedBeside(k, owner key, r resource.Resources) bool {
	fills, own := false, false
	for name, q := range r.Filter(isRationed).ScalarQuantities().All() {
		sure, _ := p.split(k.r, name, q)
		fills = fills || sure > 0
	}
	for c := range p.quota.All() {
		for name, q := range c.Guarantees.All() {
			own = own || k.r.IsWithin(c.Role) && !owner.r.IsWithin(c.Role) && q > p.consumed(c.Role, name)
		}
	}
	return fills && own
}

// plainRoom is room below the limit of a role that is kept for a client.
type plainRoom struct {
	key
	below role.Name
	since offer.Time
}

// leaveRoom is gate 13 for limits.
func (p *plain) leaveRoom(k key, r resource.Resources) resource.Resources {
	for _, x := range p.rooms {
		if x.key == k {
			break
		}
		if !k.r.IsWithin(x.below) || p.poorer(k, x.key) {
			continue
		}
		if p.guaranteedBeside(k, x.key, r) {
			break
		}
		c, _ := p.quota.Get(x.below)
		return r.Filter(func(e resource.Resource) bool {
			_, limited := c.Limits.Get(e.Name)
			return !(limited && isRationed(e) && p.hints[x.key].Unit.Get(e.Name) > 0)
		})
	}
	return r
}

// fullLimit names the highest role that has no room for a unit of k, unless a limit is smaller than the unit.
func (p *plain) fullLimit(k key) (full role.Name) {
	for r, ok := k.r, true; ok; r, ok = r.Parent() {
		c, _ := p.quota.Get(r)
		for name, q := range p.hints[k].Unit.All() {
			if most, limited := c.Limits.Get(name); limited && q > most {
				return ""
			}
			if p.room(r, name) < q {
				full = r
			}
		}
	}
	return full
}

// keepRoom ends a run that made these offers.
func (p *plain) keepRoom(made []offer.Offer, order []key) {
	p.rooms = slices.DeleteFunc(p.rooms, func(x plainRoom) bool {
		return slices.ContainsFunc(made, func(o offer.Offer) bool { return o.Framework == x.f && o.Role == x.r }) ||
			p.fullLimit(x.key) != x.below && !slices.ContainsFunc(p.kept, func(y plainKept) bool { return y.key == x.key })
	})
	for _, k := range order {
		if p.hints[k] == nil || !p.listed(k) || p.keepNot[k] > p.now || p.waits(k) <= 0 {
			continue
		}
		full := p.fullLimit(k)
		if full != "" && !slices.ContainsFunc(p.rooms, func(x plainRoom) bool { return x.below == full || x.key == k }) &&
			slices.ContainsFunc(p.agentIDs(), func(id offer.AgentID) bool { return p.couldServe(k, p.agents[id]) }) {
			p.rooms = append(p.rooms, plainRoom{k, full, p.now})
		}
	}
}

// poorer reports whether k has a lower share than other, where their paths part.
func (p *plain) poorer(k, other key) bool {
	totals := p.totals()
	if k.r == other.r {
		share := func(k key) float64 { return p.share(totals, []role.Name{k.r}, func(o key) bool { return o == k }) }
		return share(k) < share(other)
	}
	share := func(r, other role.Name) float64 {
		parts := strings.Split(string(r), "/")
		for i := range parts {
			if top := role.Name(strings.Join(parts[:i+1], "/")); !other.IsWithin(top) {
				roles := slices.DeleteFunc(slices.Collect(maps.Keys(p.inner)), func(r role.Name) bool { return !r.IsWithin(top) })
				return p.roleShare(totals, roles) / p.weightOf(string(top))
			}
		}
		return p.roleShare(totals, []role.Name{r})
	}
	return share(k.r, other.r) < share(other.r, k.r)
}

// couldServe reports whether a unit fits into all that g has.
func (p *plain) couldServe(k key, g *plainAgent) bool {
	return p.offerable(g) && !p.hidden(k, g) && p.usable(k, g.Total).ContainsQuantities(p.hints[k].Unit)
}

func (p *plain) anyRefusal(k key, g *plainAgent) bool {
	return slices.ContainsFunc(p.refused, func(x plainRefusal) bool { return x.key == k && x.agent == g.ID && x.until > p.now })
}

// waits counts units that are not offered.
func (p *plain) waits(k key) int {
	n := p.hints[k].Count
	for _, o := range p.offers {
		if o.Framework == k.f && o.Role == k.r {
			n -= unitsOf(o.Resources, p.hints[k].Unit)
		}
	}
	return n
}

func unitsOf(r resource.Resources, unit resource.Quantities) int {
	for n := 1; ; n++ {
		for name, q := range unit.All() {
			if r.Quantities().Get(name) < q*resource.Scalar(n) {
				return n - 1
			}
		}
	}
}

// review drops what is kept for no reason any more.
func (p *plain) review() {
	maps.DeleteFunc(p.keepNot, func(k key, _ offer.Time) bool { return !slices.Contains(p.members(), k) })
	maps.DeleteFunc(p.vain, func(k key, _ offer.AgentID) bool { return !slices.Contains(p.members(), k) })
	p.kept = slices.DeleteFunc(p.kept, func(x plainKept) bool {
		g := p.agents[x.agent]
		if g != nil && p.hints[x.key] != nil && p.listed(x.key) && p.couldServe(x.key, g) && !p.anyRefusal(x.key, g) &&
			p.waits(x.key) > 0 {
			if x.since.Add(p.rules.KeepWhole) > p.now {
				return false
			}
			p.vain[x.key] = x.agent
		}
		p.keepNot[x.key] = p.now.Add(p.now.Sub(x.since))
		return true
	})
	p.rooms = slices.DeleteFunc(p.rooms, func(x plainRoom) bool {
		if p.hints[x.key] == nil || !p.listed(x.key) || p.waits(x.key) <= 0 {
			return true
		}
		over := x.since.Add(p.rules.KeepWhole) <= p.now
		if over {
			p.keepNot[x.key] = p.now.Add(p.rules.KeepWhole)
		}
		return over
	})
}

// keepWhole ends a run that made these offers.
func (p *plain) keepWhole(made []offer.Offer) {
	if p.rules.KeepWhole == 0 {
		return
	}
	p.kept = slices.DeleteFunc(p.kept, func(x plainKept) bool {
		served := p.waits(x.key) <= 0 || slices.ContainsFunc(made, func(o offer.Offer) bool {
			return o.Framework == x.f && o.Role == x.r && o.Agent == x.agent
		})
		if served {
			delete(p.vain, x.key)
		}
		return served
	})
	var order []key
	for _, r := range p.roleOrder(p.totals()) {
		order = append(order, p.clientOrder(r, p.totals())...)
	}
	for _, k := range order {
		if p.hints[k] == nil || slices.ContainsFunc(p.kept, func(x plainKept) bool { return x.key == k }) || !p.listed(k) || p.keepNot[k] > p.now ||
			p.waits(k) <= 0 || len(p.kept) >= cmp.Or(p.most, max(len(p.agents)/10, 1)) {
			continue
		}
		if g := p.starves(k); g != "" {
			p.kept = append(p.kept, plainKept{k, g, p.now})
		}
	}
	p.keepRoom(made, order)
}

// starves names the agent to keep for k, if it is not for lack of anything else that it gets none.
func (p *plain) starves(k key) (best offer.AgentID) {
	unit := p.hints[k].Unit
	for name, q := range unit.All() {
		for r, ok := k.r, true; ok; r, ok = r.Parent() {
			if p.room(r, name) < q {
				return ""
			}
		}
	}
	least := 2.0
	for _, id := range p.agentIDs() {
		g := p.agents[id]
		if _, kept := p.keptFor(id); kept || !p.couldServe(k, g) {
			continue
		}
		free := p.usable(k, p.free(g))
		if free.ContainsQuantities(unit) {
			return ""
		}
		lack := 0.0
		for name, q := range unit.All() {
			lack = max(lack, float64(q-min(free.Quantity(name), q))/float64(q))
		}
		if vain := p.vain[k]; vain != "" { // the first after it, or else the first of all
			lack = map[bool]float64{true: 0, false: 1}[id > vain]
		}
		if lack < least && !p.anyRefusal(k, g) {
			best, least = id, lack
		}
	}
	return best
}
