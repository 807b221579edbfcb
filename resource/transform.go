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

// PushReservation adds v to the reservation stack of every entry, and keeps the counts. The error wraps ErrReservation
// if a stack would become invalid. v is copied.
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

// PopReservation removes the last reservation of every entry, and merges the entries again. The error wraps
// ErrNotReserved if an entry is unreserved.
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

// ToUnreserved removes all reservations, and merges the entries again. It changes nothing else.
func (r Resources) ToUnreserved() Resources {
	return r.rekeyed(func(m *meta) *meta {
		if m.owner == "" {
			return m
		}
		return m.restacked(nil, m.alloc)
	})
}

// Allocate sets the allocation role of every entry, and merges the entries again. "" removes it, like Unallocate.
func (r Resources) Allocate(n role.Name) Resources {
	return r.rekeyed(func(m *meta) *meta {
		if m.alloc == n {
			return m
		}
		return m.restacked(m.stack, n)
	})
}

// Unallocate removes the allocation role of every entry, and merges the entries again.
func (r Resources) Unallocate() Resources {
	for i := range r.e {
		if r.e[i].m.alloc != "" {
			return r.Allocate("")
		}
	}
	return r
}

// Strip returns only the scalars, and of these only name and value. A shared volume counts once.
// Quantities is cheaper.
func (r Resources) Strip() Resources {
	out := make([]entry, 0, len(r.e))
	for i := range r.e {
		if m := r.e[i].m; m.kind == KindScalar {
			p := plainMeta(m.name, m.kind)
			if p == nil {
				p = &meta{name: m.name, key: ":"}
			}
			out = append(out, entry{m: p, n: r.e[i].n})
		}
	}
	return Resources{e: canon(out)}
}

// ReservationAncestor returns the longest reservation stack that a and b have in common, from the bottom. The error
// wraps ErrReservation if the entries of a or of b have different stacks, or if a and b differ in more than
// reservations. The caller must not change the result.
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
