package offer

import (
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
)

// A task that needs any port gets the lowest of its offer, and the oldest borrowers hold those. So this file leaves borrowed ports out of
// regular offers, as far as the other ports suffice. The same holds for all ranges and sets.

// sparePorts returns r without the borrowed ports that tasks of c with this sum can do without. l may be nil.
func (l *loans) sparePorts(c *client, r resource.Resources, need resource.Quantities) resource.Resources {
	if l == nil {
		return r
	}

	spared := l.sum
	for i := range c.shapes {
		spared = spared.SubSaturating(c.shapes[i].kind.Ports) // fixed ones
	}

	for e := range spared.Items() {
		name := e.Name()
		if e.Kind() == resource.KindScalar || need.Get(name) == 0 {
			continue
		}

		borrowed := r.SubSaturating(r.SubSaturating(e.Resources()))
		surplus := r.Quantity(name) - need.Get(name)
		r = r.SubSaturating(amount.TakeName(borrowed, name, surplus-surplus%1000))
	}
	return r
}

// sparePortsUncut does the same for an offer that no hint cuts. Only Hint.Shapes can tell fixed ports from others. A client may still need
// a port that it has not named, so it gets all of them after a refusal.
func (cy *cycle) sparePortsUncut(c *client, g *agent, v *verdict) {
	if g.loans == nil || c.hint == nil || len(c.hint.Shapes) == 0 {
		return
	}

	var need resource.Quantities
	for _, s := range c.shapes {
		need = need.Add(amount.Times(s.Unit, min(s.Count, unitsIn(v.Res, s.Unit))))
	}

	spared := cy.a.sizes.Bundle(g.loans.sparePorts(c, v.Res, need))
	if !cy.a.refusals.Refuses(g.index, c.index, spared) {
		v.cutTo(spared)
	}
}
