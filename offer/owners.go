package offer

import (
	"iter"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/role"
)

// This file lets the shortcuts of skip.go work beside idle reservations. A reservation is room only for its owner and the roles below
// it. For all other clients an agent is what its unreserved part is. Otherwise a small idle reservation on each agent would make each
// client look at each agent.

// owners yields the role of each free reservation on g. A role may come more than once.
func (g *agent) owners(yield func(role.Name) bool) {
	if g.free.Kinds&amount.Reserved == 0 {
		return
	}

	for item := range g.free.Res.Items() {
		if item.IsReserved() && !yield(item.Owner()) {
			return
		}
	}
}

// hasReservationFor reports whether role n may use a free reservation on g.
func (g *agent) hasReservationFor(n *node) bool {
	for owner := range g.owners {
		if n.name.IsWithin(owner) {
			return true
		}
	}
	return false
}

// isOrdinaryFor reports whether the part of g that role n may use is ordinary.
func (g *agent) isOrdinaryFor(n *node) bool {
	return !g.hasReservationFor(n) && g.isOrdinaryBesideReservations()
}

// isOrdinaryBesideReservations reports whether the unreserved part of g is ordinary.
func (g *agent) isOrdinaryBesideReservations() bool {
	if g.free.Kinds&(amount.Revocable|amount.Shared) == 0 {
		return g.total.Enough
	}

	for item := range g.free.Res.Items() {
		if !item.IsReserved() && (item.IsRevocable() || item.IsShared()) {
			return false
		}
	}
	return g.total.Enough
}

// freeForAll returns an upper bound of the free scalars of g that need no reservation; read-only.
func (g *agent) freeForAll() *amount.Vec {
	if g.free.Kinds&amount.Revocable != 0 {
		return &g.free.All
	}
	return &g.free.Unres
}

// mayFit reports whether the free scalars of g that role n may use may contain unit.
func (g *agent) mayFit(unit *amount.Vec, n *node) bool {
	return g.freeForAll().Contains(unit) || g.free.All.Contains(unit) && g.hasReservationFor(n)
}

// isRoomyForAll reports whether the free part of g passes the rules' minimum without its reservations.
func (a *allocEnv) isRoomyForAll(g *agent) bool {
	b := g.free
	if b.Kinds&amount.Reserved != 0 {
		b = a.sizes.Common(b.Res.Unreserved())
	}
	return !b.Res.IsEmpty() && a.isEnough(g, b)
}

// ownersOf yields the clients that may use a free reservation on g. A client may come more than once.
func (a *allocState) ownersOf(g *agent) iter.Seq[*client] {
	return func(yield func(*client) bool) {
		var last role.Name
		for owner := range g.owners {
			if owner == last {
				continue
			}

			last = owner
			for c := range a.clientsBelow(a.roles.get(owner)) {
				if !yield(c) {
					return
				}
			}
		}
	}
}

// hasKeptCPUs reports whether the unreserved part of g is ordinary, and its cpus are kept idle beside a reservation.
func (a *allocState) hasKeptCPUs(g *agent) bool {
	_, idle := a.keeper.IdleUnreservedFor(g.index)
	return idle && g.isOrdinaryBesideReservations()
}

// missesKeptCPUs reports whether c belongs into skips.needCPUs and is not there yet. g has just been refused to it.
func (cy *cycle) missesKeptCPUs(c *client, g *agent) bool {
	if cy.skips.needCPUs.Has(c.index) || !cy.a.hasKeptCPUs(g) || cy.wantsGuarantee(c) {
		return false
	}

	cpus, known := cy.a.sizes.Find("cpus")
	return known && cy.a.lacksName(c, cpus) != 0
}

// reservedAgents has the later agents of a list with a free reservation of one role.
type reservedAgents struct {
	places []int
	most   amount.Vec // the most that any of them has free of each name
}

// surveyReservations adds the agent at a place to skips.reserved.
func (cy *cycle) surveyReservations(place int) {
	k, g := &cy.skips, cy.list[place]
	for owner := range g.owners {
		if k.reserved == nil {
			k.reserved = map[role.Name]*reservedAgents{}
		}
		if k.reserved[owner] == nil {
			k.reserved[owner] = &reservedAgents{}
		}

		if r := k.reserved[owner]; len(r.places) == 0 || r.places[len(r.places)-1] != place {
			r.places = append(r.places, place)
			amount.Raise(&r.most, &g.free.All)
		}
	}
}

// nextReserved returns the place of the next agent with a free reservation that c may use, or the end of the list. It leaves out the
// reservations of a role if all of their agents have less than unit.
func (cy *cycle) nextReserved(c *client, unit *amount.Vec) int {
	end := len(cy.list)
	for n := c.role; n != nil; n = n.parent {
		if r := cy.skips.reserved[n.name]; r != nil && r.most.Contains(unit) {
			end = min(end, cy.nextOf(r.places))
		}
	}
	return end
}
