package offer

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
)

// This file serves Hint.Leftovers. Such a client sees all that is free, like one without a hint, but only after every hinted task has had
// its turn. So it takes nothing that another client waits for.

// offerLeftovers ends a cycle. It offers the rest of each of its agents to the first client that wants it.
func (cy *cycle) offerLeftovers() {
	a := cy.a
	takers := cy.leftoverTakers()
	if takers.Len() == 0 {
		return
	}

	cy.beginJobs()
	cy.listChosen()
	cy.list = slices.DeleteFunc(cy.list, a.isUsedUp)
	cy.arrange(cy.packs())

	who := next.Who{Cycle: cy.number, Among: takers}
	for _, g := range cy.list {
		who.Agent, who.Fresh = g.hash, nil
		if cy.freshOnly && !a.sched.marked.Has(g.index) {
			who.Fresh = a.sched.fresh
		}

		a.order.Ask(&who, func(i int32) bool {
			c := a.clients.list[i]
			return !c.wantsLeftovers() || !cy.offerLeftover(c, g)
		})
		cy.flush()
	}
}

// leftoverTakers returns the clients that want leftovers.
func (cy *cycle) leftoverTakers() (takers amount.Set) {
	a := cy.a
	if !a.followsWishes() || cy.agenda.count == 0 {
		return nil
	}

	for i := range a.wishing.All() {
		if a.order.IsListed(i) && a.clients.list[i].wantsLeftovers() {
			takers.Add(i)
		}
	}
	return takers
}

// offerLeftover offers the rest of g to c if all gates pass, and reports whether it did. It is an offer of its own, because one for a gang
// or for backfill has other terms.
func (cy *cycle) offerLeftover(c *client, g *agent) bool {
	p := purpose{joining: joinNever, uncapped: true, leftover: true}
	v := cy.look(c, g, p)
	cy.note(c, g, &v)
	if v.gate != 0 {
		return false
	}

	cy.give(c, g, &v, p)
	return true
}
