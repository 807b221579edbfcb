package offer

import (
	"cmp"
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
)

// This file divides an agent whose tasks end together (docs/allocator.md §6). Their framework then has the lowest share at the moment
// when all of their room is free. If it got that room whole each time, it would keep the agent for ever, whatever the weights say.
//
// Some frameworks always take the same small part of an offer, their "bite", and refuse the rest. Others would fill the agent before
// that refusal ends. So such a framework gets several small offers, which leave nothing to refuse.
//
// A client with a hint names its tasks itself, so its room is always dealt.

// dealSteps bounds the work for very small tasks: one step deals at least this fraction of the tasks that still fit.
const dealSteps = 16

// mostDealt bounds the open offers of an agent that is dealt. Then the next client gets all that is left.
const mostDealt = 128

// noteEnd records that b of the use u ends. If an equal task has just ended there, the client's task size is known.
func (a *Allocator) noteEnd(u *use, b *amount.Bundle) {
	c := u.client
	if c.task != nil || !a.rules.CapOffers {
		return
	}
	if u.ended != nil && a.now.Sub(u.endedAt) <= a.rules.Coalesce && b.Kinds&^amount.Other == 0 && !b.Res.IsEmpty() && u.ended.Res.Equal(b.Res) {
		c.task = b
	}
	u.ended, u.endedAt = b, a.now
}

// noteAccept finds the bite of c. used is the part of an offer that c has accepted; it refuses the rest for the time d.
func (a *Allocator) noteAccept(c *client, used, rest *amount.Bundle, d time.Duration) {
	switch {
	case d > 0 && a.rules.CapOffers && used.Kinds&^amount.Other == 0 && rest.All.Contains(&used.All):
		c.bite = nil
		if c.took != nil && c.took.Res.Equal(used.Res) {
			c.bite = used
		}
		c.took = used
	case c.took != nil && !c.took.All.Contains(&used.All):
		c.took, c.bite = nil, nil
	}
}

// noteDecline forgets the task size and the bite of c if it declined room for them: it may need more now.
func (c *client) noteDecline(b *amount.Bundle) {
	if c.task != nil && b.All.Contains(&c.task.All) {
		c.task = nil
	}
	if c.took != nil && b.All.Contains(&c.took.All) {
		c.took, c.bite = nil, nil
	}
}

// canDeal reports whether v may be cut to tasks of c. Hints and constraints shape offers themselves.
func (r *run) canDeal(c *client, v *verdict) bool {
	return (c.task != nil || c.bite != nil) && r.stage == fairShare && (c.hint == nil || c.hint.Uncut || c.cut != r.a.rules.Hints) && v.Kinds&^amount.Other == 0 &&
		(c.constraints == nil || !c.constraints.narrows)
}

// mustDeal reports whether v can and must be cut. It must if c has a bite and other clients compete, or if v would take c above its
// fair share. Room for several hinted tasks is dealt whenever other clients are listed.
func (r *run) mustDeal(c *client, v *verdict) bool {
	if r.a.uncorrected() {
		return false
	}
	if v.several {
		return r.stage == fairShare && r.a.order.Listed > 1
	}
	return r.canDeal(c, v) && (c.bite != nil && r.a.order.OthersWork(c.index) ||
		c.task != nil && r.a.order.WouldExceed(c.index, &v.All, &c.task.All))
}

// serve gives v to c and returns true, unless g must be dealt.
func (r *run) serve(c *client, g *agent, v *verdict) bool {
	if r.mustDeal(c, v) {
		r.dealing = true
		return false
	}
	r.give(c, g, v)
	return true
}

// deal gives the visited agent away task by task, each to the first client in the order. A client without a known task size gets all
// that is left. The pieces of one client become one offer, unless it has a bite.
func (r *run) deal() {
	a, g := r.a, r.agent
	who := next.Who{Run: r.number, Agent: g.hash, Only: r.who.Only, Open: r.who.Open}
	who.Not[0] = r.who.Not[0]
	done := &who.Not[1]
	for more := true; more && !g.free.Res.IsEmpty() && !a.tooLittle(g); {
		r.flush()
		more = false
		a.order.Ask(&who, func(i int32) bool {
			c := a.clients.list[i]
			if a.order.IsWorking(i) {
				r.uncapped = c
			}
			v := r.look(c, g)
			r.uncapped = nil
			r.note(c, g, &v)
			if v.gate != 0 {
				return true
			}
			r.apart = c.bite != nil && r.canDeal(c, &v)
			if len(g.offers) >= mostDealt || !r.cutToTask(c, g, &v) {
				done.Add(i)
			}
			r.give(c, g, &v)
			r.apart = false
			more = true
			return false
		})
	}
}

// cutToTask cuts v to one step of deal, and reports whether it did. It also cuts the last piece. Otherwise spare resources would
// count in the share of c, and c would lose its turn on the next agent.
func (r *run) cutToTask(c *client, g *agent, v *verdict) bool {
	if v.several {
		r.stepping = true
		step := r.look(c, g)
		r.stepping = false
		if step.gate == 0 {
			*v = step
		}
		return step.gate == 0
	}
	if !r.canDeal(c, v) {
		return false
	}
	a, cut, unit := r.a, *v, cmp.Or(c.task, c.bite).Res.Quantities()
	fit := unitsIn(v.Res, unit)
	if fit < 1 {
		return false
	}
	n := 1
	if c.bite == nil {
		n = max(fit/dealSteps, 1)
	}
	a.cutToUnits(&cut, unit, n)
	if unitsIn(cut.Res, unit) == 0 || r.pieceOf(c, g) == nil && (!a.passesMinimum(c, g, cut.Bundle) || a.refusals.Refuses(g.index, c.index, cut.Bundle)) {
		return false
	}
	*v = cut
	return true
}

// mustDeal is for ShareOut. Dealing changes the order, so it is not possible while the policy itself iterates over clients.
func (c *Cycle) mustDeal(g Agent, cl Client) bool {
	if cl.c.task == nil && cl.c.bite == nil && !cl.c.cut || c.r.plan.reading > 1 {
		return false
	}
	v := c.r.lookFor(cl.c, g.g)
	return v.gate == 0 && c.r.mustDeal(cl.c, &v)
}

// deal deals g to the clients that have not had their turn on it.
func (c *Cycle) deal(g Agent) {
	r := c.r
	r.agent, r.who = g.g, next.Who{}
	r.who.Not[0] = r.plan.turns[g.g]
	r.plan.taken.Add(g.g.index)
	r.deal()
}
