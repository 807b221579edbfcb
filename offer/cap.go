package offer

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
)

// This file has the exception to Rules.CapOffers (docs/allocator.md §6). The cap may keep resources free. But it must not pass them
// from a working client to one that comes later in the order: then equal caps would override weights.

// offerCapped offers g to the working clients that come before c and that only the cap has stopped. It reports whether one got
// something, and whether g must be dealt.
func (r *run) offerCapped(c *client, g *agent, p purpose) (served, deal bool) {
	p.uncapped = true
	r.a.order.AskCapped(&r.who, c.index, func(i int32) bool {
		d := r.a.clients.list[i]
		if slices.ContainsFunc(r.served, func(s grantee) bool { return s.client == d }) {
			return true
		}
		v := r.look(d, g, p)
		r.note(d, g, &v)
		if v.gate != 0 {
			return !g.free.Res.IsEmpty()
		}
		if deal = r.mustDeal(d, &v); deal {
			return false
		}
		r.give(d, g, &v, p)
		served = true
		return !g.free.Res.IsEmpty()
	})
	return served, deal
}

// lookPastCap is look for policies and questions, which ask about clients in any order. had has the clients that had their turn on g.
func (r *run) lookPastCap(c *client, g *agent, had amount.Set) verdict {
	v := r.look(c, g, purpose{})
	if v.gate != GateCap || !r.a.order.IsWorking(c.index) || r.pieceOf(c, g, purpose{}) != nil {
		return v
	}
	who := next.Who{Run: r.number, Agent: g.hash}
	if had.Has(c.index) {
		who.Among = had
	} else {
		who.Except = had
	}
	passesOn := false
	r.a.order.AskBehind(&who, c.index, func(d int32) bool {
		passesOn = r.look(r.a.clients.list[d], g, purpose{}).gate == 0
		return !passesOn
	})
	if passesOn {
		return r.look(c, g, purpose{uncapped: true})
	}
	return v
}
