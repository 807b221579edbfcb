package next

import (
	"fmt"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/offer/internal/amount"
)

// Blank returns an order with the same roles and clients, which hold nothing. Check compares it after the caller filled it again.
func (o *Order) Blank() Order {
	b := Order{roles: make([]role, len(o.roles)), clients: make([]client, len(o.clients))}
	for i := range o.clients {
		b.clients[i].role = o.clients[i].role
	}
	return b
}

// Check compares the known roles and clients of o with again, a Blank that was filled again. charged is the expected charge of each
// role in the order of roles. listed reports whether a client is listed.
func (o *Order) Check(again *Order, roles, clients []int32, charged []amount.Vec, listed func(c int32) bool) error {
	count := 0
	for _, c := range clients {
		x, y := &o.clients[c], &again.clients[c]
		held, offered, r := y.held.View(), y.offered.View(), &o.roles[x.role]
		switch on := listed(c); {
		case !x.held.Equal(&held) || !x.offered.Equal(&offered) || x.out != y.out:
			return fmt.Errorf("framework %q in role %q holds %v, %v of it in %d offers; the books give %v, %v, %d",
				x.id, r.name, x.held, x.offered, x.out, y.held, y.offered, y.out)
		case on != o.listed.Has(c) || !on && o.sated.Has(c) || on && o.Listed == 1 && o.alone != c:
			return fmt.Errorf("framework %q in role %q: the flag listed=%v is wrong", x.id, r.name, !on)
		case on:
			count++
		}
		if err := check(r.order, c, &held); err != nil {
			return fmt.Errorf("order of role %q: %w", r.name, err)
		}
	}
	if count != o.Listed || o.Sated != o.sated.Len() {
		return fmt.Errorf("%d clients listed and %d sated; the order counts %d and %d", count, o.sated.Len(), o.Listed, o.Sated)
	}
	for _, n := range roles {
		x, held := &o.roles[n], again.roles[n].held.View()
		if !x.held.Equal(&held) {
			return fmt.Errorf("role %q holds %v, the books give %v", x.name, x.held, held)
		}
		if x.ordered {
			if err := check(o.byRole, n, &charged[n]); err != nil {
				return fmt.Errorf("order of roles: %w", err)
			}
		}
	}
	if !o.held.Equal(&again.held) {
		return fmt.Errorf("all clients hold %v, the books give %v", o.held, again.held)
	}
	return o.byRole.Check()
}

// check compares the charge of a client in an order with want. It skips orders of other packages, which do not show it.
func check(order drf.Orderer, c int32, want *amount.Vec) error {
	if s, ours := order.(*drf.Sorter); ours && s != nil {
		if held, _ := s.Held(drf.Client(c)); !held.Equal(want) {
			return fmt.Errorf("client %d is charged %v, the books give %v", c, held, *want)
		}
	}
	return nil
}
