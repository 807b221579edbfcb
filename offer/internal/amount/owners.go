package amount

import (
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file says whose reservations a bundle has. A bundle never changes, so what it notes at its creation stays true.

func (b *Bundle) noteOwner(e *resource.Resource) {
	switch {
	case len(e.Reservations) == 0:
		b.unreservedKinds |= KindOf(e)
	case b.firstOwner == "":
		b.firstOwner = e.Owner()
	case b.firstOwner != e.Owner():
		b.hasMoreOwners = true
	}
}

// Owners yields the role of each reservation in b. A role may come more than once.
func (b *Bundle) Owners(yield func(role.Name) bool) {
	if b.firstOwner == "" {
		return
	}
	if !b.hasMoreOwners {
		yield(b.firstOwner)
		return
	}

	for item := range b.Res.Items() {
		if item.IsReserved() && !yield(item.Owner()) {
			return
		}
	}
}

// OwnerFor returns the lowest role whose reservation in b role n may use, or "". Roles with the same result may use the same part of b.
func (b *Bundle) OwnerFor(n role.Name) (lowest role.Name) {
	for owner := range b.Owners {
		if len(owner) > len(lowest) && n.IsWithin(owner) {
			lowest = owner
		}
	}
	return lowest
}

// IsPlainBesideReservations reports whether every client can use all unreserved resources of b.
func (b *Bundle) IsPlainBesideReservations() bool { return b.unreservedKinds&^Other == 0 }
