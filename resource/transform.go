package resource

import "github.com/proffer-go/proffer/role"

// rekeyed replaces the key of every entry by the result of to, and merges the entries again.
func (r Resources) rekeyed(to func(*meta) *meta) Resources {
	if len(r.e) == 0 {
		return r
	}
	out := make([]entry, len(r.e))
	for i, e := range r.e {
		if i > 0 && r.e[i-1].m == e.m {
			e.m = out[i-1].m
		} else {
			e.m = to(e.m)
		}
		out[i] = e
	}
	return Resources{e: canon(out)}
}

// PushReservation returns r with v added as the last reservation of every entry. v is copied. The error wraps [ErrReservation] if v is
// invalid, or cannot refine an existing reservation; see [Reservation].
func (r Resources) PushReservation(v Reservation) (Resources, error) {
	v = v.normal()
	for i := range r.e {
		stack := pushed(r.e[i].m.stack, v)
		if err := checkStack(stack); err != nil {
			return Resources{}, why(err, "%s", briefEntries(r.e[i:i+1]))
		}
	}
	return r.rekeyed(func(m *meta) *meta { return m.restacked(pushed(m.stack, v), m.alloc) }), nil
}

func pushed(stack []Reservation, v Reservation) []Reservation {
	return append(stack[:len(stack):len(stack)], v)
}

// PopReservation returns r with the last reservation of every entry removed, so a refined reservation returns to its previous owner.
// Entries that then have equal metadata are merged. The error wraps [ErrNotReserved] if an entry is unreserved.
func (r Resources) PopReservation() (Resources, error) {
	for i := range r.e {
		if r.e[i].m.owner == "" {
			return Resources{}, why(ErrNotReserved, "%s", briefEntries(r.e[i:i+1]))
		}
	}
	return r.rekeyed(func(m *meta) *meta {
		return m.restacked(m.stack[:len(m.stack)-1:len(m.stack)-1], m.alloc)
	}), nil
}

// ToUnreserved returns r without any reservations. Other metadata stays, and entries that then have equal metadata are merged.
func (r Resources) ToUnreserved() Resources {
	return r.rekeyed(func(m *meta) *meta {
		if m.owner == "" {
			return m
		}
		return m.restacked(nil, m.alloc)
	})
}

// Allocate returns r with the allocation role of every entry set to n, as in an offer for that role. Entries that then have equal metadata
// are merged. With "" it is the same as [Resources.Unallocate].
func (r Resources) Allocate(n role.Name) Resources {
	return r.rekeyed(func(m *meta) *meta {
		if m.alloc == n {
			return m
		}
		return m.restacked(m.stack, n)
	})
}

// Unallocate returns r without allocation roles. Call it before you compare offered resources with parsed ones, which have no such role.
// Entries that then have equal metadata are merged.
func (r Resources) Unallocate() Resources {
	for i := range r.e {
		if r.e[i].m.alloc != "" {
			return r.Allocate("")
		}
	}
	return r
}

// ReservationAncestor returns the longest common prefix of the reservation stacks of a and b, which must be the same resources apart from
// their reservations. All entries of a must have one stack, and so must those of b. Otherwise the error wraps [ErrReservation]. The caller
// must not modify the result.
func ReservationAncestor(a, b Resources) ([]Reservation, error) {
	if !a.ToUnreserved().Equal(b.ToUnreserved()) {
		return nil, why(ErrReservation, "%s and %s are not the same resources", brief(a), brief(b))
	}
	common, first := []Reservation(nil), true
	for _, r := range [...]Resources{a, b} {
		for i := range r.e {
			s := r.e[i].m.stack
			if i > 0 && !sameStack(s, r.e[i-1].m.stack) {
				return nil, why(ErrReservation, "%s has several reservation stacks", brief(r))
			}
			if first {
				common, first = s, false
			}
			common = common[:commonLen(common, s)]
		}
	}
	if len(common) == 0 {
		return nil, nil
	}
	return common, nil
}

func sameStack(a, b []Reservation) bool { return len(a) == len(b) && commonLen(a, b) == len(a) }

func commonLen(a, b []Reservation) int {
	n := 0
	for n < len(a) && n < len(b) && compareReservation(a[n], b[n]) == 0 {
		n++
	}
	return n
}
