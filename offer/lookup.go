package offer

import (
	"fmt"

	"github.com/proffer-go/proffer/role"
)

// This file finds the records that a call names.
//
// A method finds a framework or an offer with framework and findOffer, which also return the books that have it. It continues on those.
// TestEveryMethodServesBorrowers fails for a method that does not.

// framework returns a known framework and the books that have it. If there is none, it returns a and nil.
func (a *Allocator) framework(id FrameworkID) (books *Allocator, f *framework) {
	for books = a; books != nil; books = books.lender.borrowers {
		if f = books.frameworks.get(id); f != nil && f.known {
			return books, f
		}
	}
	return a, nil
}

// findOffer is like framework, for an outstanding offer.
func (a *Allocator) findOffer(id OfferID) (books *Allocator, o *offer) {
	for books = a; books != nil; books = books.lender.borrowers {
		if o = books.offers.get(id); o != nil {
			return books, o
		}
	}
	return a, nil
}

func (a *Allocator) servesBorrowers() bool { return a.lentBy != nil }

// clientsOf returns f's books, and its clients in roles, or in all its roles if roles is empty.
func (a *Allocator) clientsOf(id FrameworkID, roles []role.Name) (*Allocator, []*client, error) {
	a, f := a.framework(id)
	if f == nil {
		return a, nil, ErrUnknownFramework
	}
	var clients []*client
	if len(roles) == 0 {
		for _, c := range f.clients {
			if c.subscribed {
				clients = append(clients, c)
			}
		}
	}
	for _, n := range roles {
		c := f.in(n)
		if c == nil || !c.subscribed {
			return a, nil, fmt.Errorf("role %q: %w", n, ErrNotSubscribed)
		}
		clients = append(clients, c)
	}
	return a, clients, nil
}

// findUse returns the books of al's framework, and its agent and its use there. These two may be nil.
func (a *Allocator) findUse(al Allocation) (*Allocator, *agent, *use) {
	a, _ = a.framework(al.Framework)
	g := a.agents.get(al.Agent)
	if f := a.frameworks.get(al.Framework); f != nil && g != nil {
		if c := f.in(al.Role); c != nil {
			return a, g, c.uses[g.index]
		}
	}
	return a, g, nil
}
