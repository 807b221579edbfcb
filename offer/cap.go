package offer

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
)

// This file has the exception to Rules.CapOffers (docs/allocator.md §6). The cap may keep resources free. But it must not pass them
// from a working client to one that comes later in the order: then equal caps would override weights.

// offerCapped offers g to the working clients that come before c and that only the cap has stopped. The result is true if one
// got something, or if g must be dealt.
func (r *run) offerCapped(w *next.Who, c *client, g *agent) (served bool) {
	r.a.order.AskCapped(w, c.index, func(i int32) bool {
		d := r.a.clients.list[i]
		if slices.ContainsFunc(r.served, func(s grantee) bool { return s.client == d }) {
			return true
		}
		v := r.lookUncapped(d, g)
		r.note(d, g, &v)
		if v.gate == 0 {
			served = true
			if !r.serve(d, g, &v) {
				return false
			}
		}
		return !g.free.Res.IsEmpty()
	})
	return served
}

// lookPastCap is look for policies and questions, which ask about clients in any order. had has the clients that had their turn on g.
func (r *run) lookPastCap(c *client, g *agent, had amount.Set) verdict {
	v := r.look(c, g)
	if v.gate != GateCap || !r.a.order.IsWorking(c.index) || r.pieceOf(c, g) != nil {
		return v
	}
	who := next.Who{Run: r.number, Agent: g.hash}
	if had.Has(c.index) {
		who.Only[0] = had
	} else {
		who.Not[0] = had
	}
	passesOn := false
	r.a.order.AskBehind(&who, c.index, func(d int32) bool {
		passesOn = r.look(r.a.clients.list[d], g).gate == 0
		return !passesOn
	})
	if passesOn {
		return r.lookUncapped(c, g)
	}
	return v
}

// lookUncapped is look without Rules.CapOffers.
func (r *run) lookUncapped(c *client, g *agent) verdict {
	r.uncapped = c
	v := r.look(c, g)
	r.uncapped = nil
	return v
}
