package offer

import (
	"fmt"
	"slices"
	"sort"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Wish is a role's demand for Count more tasks, each of size Unit, for [Allocator.ReclaimShares].
type Wish struct {
	Role  role.Name
	Unit  resource.Quantities
	Count int
}

// mostWished is the largest number of units in one ReclaimShares.
const mostWished = 10_000

// ReclaimShares computes which resources must be preempted so that the roles in wishes get their fair share, for example after weights have
// changed, or when a new role joins a full cluster. It changes nothing: you preempt the tasks and release their resources.
//
// It assigns one unit at a time to the wishing role with the lowest share. Units come first from free resources that no guarantee needs,
// then from the role with the highest share. A victim keeps its guarantees, and its weighted share never falls below the receiver's. The
// priorities and agent pools of a [Ranking] are ignored. [Reclaim.Short] is the amount that could not be assigned.
//
// The call is slow: it checks every allocation for every unit. It returns [ErrSpec] for an unknown role or resource, a role that is named
// twice, an empty unit or a negative count, and [ErrTooMany] for more than 10,000 units.
func (a *Allocator) ReclaimShares(wishes ...Wish) (Reclaim, error) {
	p := a.newPlan()
	f := p.a
	var open []*wish
	units := 0
	for _, w := range wishes {
		n := f.roles.get(w.Role)
		if n == nil || w.Unit.IsEmpty() || w.Count < 0 || slices.ContainsFunc(open, func(o *wish) bool { return o.role == n }) {
			return Reclaim{}, fmt.Errorf("reclaim shares: %d × %s for role %q: "+
				"a wish needs a known role that is named once, a unit, and a count of at least 0: %w", w.Count, w.Unit, w.Role, ErrSpec)
		}
		if units += w.Count; units > mostWished || w.Count > mostWished {
			return Reclaim{}, fmt.Errorf("reclaim shares: %d units are too many for one call: %w", units, ErrTooMany)
		}
		for name := range w.Unit.All() {
			if _, known := f.sizes.Find(name); !known {
				return Reclaim{}, fmt.Errorf("reclaim shares: unknown resource %q for role %q: %w", name, w.Role, ErrSpec)
			}
		}
		open = append(open, &wish{role: n, unit: f.sizes.Vec(w.Unit), left: w.Count})
	}
	s := &sharing{reclaiming: p, wishes: open}
	return p.result(s.share()), nil
}

type wish struct {
	role *node
	unit amount.Vec
	left int
	got  bool // at least one unit
	done bool // no more units fit
}

// sharing distributes units to wishes.
type sharing struct {
	*reclaiming
	wishes []*wish
	givers []*node
}

// share distributes units until no wish can get another one. It returns the rest of the wishes.
func (s *sharing) share() *amount.Vec {
	for w := s.next(); w != nil; w = s.next() {
		if !s.serve(w) {
			w.done = true
		}
	}
	var short amount.Vec
	for _, w := range s.wishes {
		for range w.left {
			short.Add(&w.unit)
		}
	}
	return &short
}

// next returns the open wish of the role that is first in the order of shares.
func (s *sharing) next() *wish {
	var first *wish
	for _, w := range s.wishes {
		if w.left > 0 && !w.done && (first == nil || s.before(w.role, first.role)) {
			first = w
		}
	}
	return first
}

func (s *sharing) before(x, y *node) bool {
	sx, sy := s.shares(x, y)
	return sx < sy || sx == sy && x.name < y.name
}

// shares returns the weighted shares of x and y, or of the roles above them that are siblings.
func (s *sharing) shares(x, y *node) (ofX, ofY float64) {
	wx, wy := s.way(x), s.way(y)
	i := 0
	for i < len(wx) && i < len(wy) && wx[i] == wy[i] {
		i++
	}
	at := func(way []*node, n *node) float64 {
		if i < len(way) {
			return s.shareOf(way[i])
		}
		return s.a.order.ShareOf(s.own[n]) // it competes with roles below it as a leaf of weight 1
	}
	return at(wx, x), at(wy, y)
}

// way returns n and the roles above it, the topmost first.
func (s *sharing) way(n *node) (list []*node) {
	for ; n != nil; n = n.parent {
		list = append(list, n)
	}
	slices.Reverse(list)
	return list
}

// serve gives one unit to w. If it cannot, it changes nothing and returns false.
func (s *sharing) serve(w *wish) bool {
	type step struct {
		u *use
		i int
		q int64
	}
	var steps []step
	gave, had := len(s.givers), w.got
	undo := func() bool {
		for _, x := range steps {
			s.give(x.u, x.i, -x.q)
		}
		s.givers = s.givers[:gave]
		s.take1(w, -1)
		w.got = had
		return false
	}
	pool := make([]int64, s.a.sizes.Len())
	for i := range pool {
		pool[i] = s.a.quota.Surplus(i)
		if q := w.unit.Get(i); q > 0 && !s.a.hasRoom(w.role, i, q) {
			return false
		}
	}
	s.take1(w, 1)
	w.got = true
	if !s.fair() {
		return undo()
	}
	for i := range pool {
		lack := w.unit.Get(i) - pool[i]
		for lack > 0 {
			u, q := s.giver(i, lack)
			if u == nil {
				return undo()
			}
			if n := u.client.role; !slices.Contains(s.givers, n) {
				s.givers = append(s.givers, n)
			}
			s.give(u, i, q)
			steps = append(steps, step{u, i, q})
			lack -= q
		}
	}
	w.left--
	return true
}

// take1 adds sign units to the holdings of w.
func (s *sharing) take1(w *wish, sign int64) {
	for i := range s.a.sizes.Len() {
		if q := w.unit.Get(i); q > 0 {
			s.move(w.role, i, sign*q)
		}
	}
}

// giver returns the use that gives some of name i, and how much, at most q. It belongs to the role that is last in the order of
// shares. It gives until another role is last, but at least an eighth of q or a whole unit.
func (s *sharing) giver(i int, q int64) (best *use, much int64) {
	var second *use
	for _, u := range s.uses {
		if best != nil && !s.before(best.client.role, u.client.role) &&
			(u.client.role == best.client.role || second != nil && !s.before(second.client.role, u.client.role)) {
			continue
		}
		if s.wishing(u.client.role) {
			continue
		}
		got := s.mayGive(u, i, q)
		switch {
		case got == 0:
		case best == nil || s.before(best.client.role, u.client.role):
			best, second, much = u, best, got
		default:
			second = u
		}
	}
	if second == nil || best.client.role == second.client.role {
		return best, much
	}
	n := best.client.role
	level := sort.Search(int(much), func(q int) bool {
		s.move(n, i, -int64(q)-1)
		defer s.move(n, i, int64(q)+1)
		return s.before(n, second.client.role)
	})
	return best, min(much, s.whole(i, max(int64(level), 1000, q/8), much))
}

// wishing reports whether n has a wish of its own. Such a role gives nothing.
func (s *sharing) wishing(n *node) bool {
	return slices.ContainsFunc(s.wishes, func(w *wish) bool { return w.role == n })
}

// mayGive returns how much of name i a use can give, at most q, so that shares stay fair.
func (s *sharing) mayGive(u *use, i int, q int64) int64 {
	spare := s.spare(u, nil, i)
	most := min(q, spare)
	n := u.client.role
	givers := s.givers
	s.givers = append(s.givers, n)
	fairAt := func(q int64) bool {
		s.move(n, i, -q)
		ok := s.fair()
		s.move(n, i, q)
		return ok
	}
	if !fairAt(most) {
		most = int64(sort.Search(int(most), func(q int) bool { return !fairAt(int64(q) + 1) }))
	}
	s.givers = givers
	return s.whole(i, most, spare)
}

// fair reports whether no giver has a smaller share than a receiver.
func (s *sharing) fair() bool {
	for _, w := range s.wishes {
		if !w.got {
			continue
		}
		for _, g := range s.givers {
			if gives, gets := s.shares(g, w.role); gives < gets*(1-1e-12) { // quotients of equal fractions may differ in a bit
				return false
			}
		}
	}
	return true
}
