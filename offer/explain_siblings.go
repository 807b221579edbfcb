package offer

import (
	"fmt"
	"iter"
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/redact"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A role competes with its dominant share, which includes its sub-roles and all its users. So a job that needs CPUs can wait because a
// sibling holds memory (docs/roles.md §3). This file finds that cause. It has three parts:
//
//   - A role above the job has a waiting rival, which holds clearly more than that role holds of the job's dominant resource.
//   - Another resource makes up that difference.
//   - Siblings, or other users of the job's role, hold most of it.

const (
	// mostRivals bounds the work for one role. Waiting rivals have about equal shares, so a few stand for all.
	mostRivals = 16
	// clearlyLess is the ratio of two shares above which they count as equal. Whole tasks cause smaller differences.
	clearlyLess = .8
)

// A competitor is a role with the roles below it. With own, it is the role's own clients, which compete with these.
type competitor struct {
	*node
	own bool
}

// A rival is a competitor that holds something, and waits for more.
type rival struct {
	competitor
	held     amount.Vec
	weight   float64
	priority int // of a waiting client
}

// holders sums up who holds one resource among the competitors below a role.
type holders struct {
	sum     int64
	largest [2]holding // of two, one is not the side of the waiting job
}

type holding struct {
	competitor
	amount int64
}

type holdersKey struct {
	parent *node
	name   int
}

// siblingFinder explains waits to one reader. It remembers what many clients have in common, so it is valid until the allocator changes.
type siblingFinder struct {
	a      *Allocator
	reader redact.Reader

	rivals  map[*node][]rival // by parent; nil is the root
	holders map[holdersKey]holders
	held    map[*node]amount.Vec // by each role with the roles below it
}

// waiter is a client with its next job.
type waiter struct {
	*client
	unit     amount.Vec
	dominant int  // the name of which unit has the largest share
	isSpared bool // special resources that it does not need count only in its own role
}

// explain returns a reason if f waits in role r because a sibling holds another resource, and else "". unit is the size of its
// next task; it may be empty.
func (s *siblingFinder) explain(f FrameworkID, r role.Name, unit resource.Quantities) string {
	books, c, _ := s.a.explainClient(f, r)
	followsShares := s.a.steering == byRanking && s.a.cfg.NewOrderer == nil
	if c == nil || books != s.a || !followsShares { // borrowers have other books, and no guarantees
		return ""
	}

	w, waits := s.waiterOf(c, unit)
	if !waits {
		return ""
	}

	for side := (competitor{c.role, true}); side.node != nil; side = side.above() {
		name, found := s.resourceAgainst(w, side)
		if !found {
			continue
		}
		if holder, found := s.holderOf(w, side, name); found {
			return s.sentence(w, side, name, holder)
		}
	}
	return ""
}

// above returns the competitor that contains x. Above a top-level role, its node is nil.
func (x competitor) above() competitor {
	if x.own {
		return competitor{node: x.node}
	}
	return competitor{node: x.parent}
}

// waiterOf reports whether c has a job that only fair shares hold back.
func (s *siblingFinder) waiterOf(c *client, unit resource.Quantities) (w waiter, waits bool) {
	a := s.a
	if !a.wantsMore(c) {
		return w, false
	}

	w = waiter{client: c, unit: a.nextUnit(c, unit)}
	if a.keeper != nil {
		waits, w.isSpared = a.keeper.WaitsForShare(c.index)
		if !waits {
			return w, false
		}
	}

	for name := range amount.Width(&w.unit) {
		if a.shareOfName(&w.unit, name) > a.shareOfName(&w.unit, w.dominant) {
			w.dominant = name
		}
	}
	return w, true
}

// wantsMore reports whether c would take an offer, as far as the allocator knows.
func (a *allocState) wantsMore(c *client) bool {
	return c.listed() && (c.hint == nil || c.waits() > 0) && !a.atLimit(c, nil)
}

// nextUnit returns the size of the next task of c. Without a stated size or a hint, it assumes more of the same, or else CPUs.
func (a *allocState) nextUnit(c *client, stated resource.Quantities) amount.Vec {
	if !stated.IsEmpty() {
		return a.sizes.Scalars(stated)
	}

	if c.hint != nil {
		waiting := c.waiting(nil)
		for i := range c.shapes {
			if waiting[i] > 0 {
				return a.sizes.Scalars(c.shapes[i].Unit)
			}
		}
	}

	unit := a.used(c)
	if unit.IsZero() {
		unit.Set(cpus, 1)
	}
	return unit
}

// shareOfName returns the share of v in one resource.
func (a *allocState) shareOfName(v *amount.Vec, name int) float64 {
	var only amount.Vec
	only.Set(name, v.Get(name))
	return a.order.Fraction(&only)
}

// resourceAgainst returns a resource that puts side behind a rival: without it, side would come first. It is never the dominant resource
// of w.
func (s *siblingFinder) resourceAgainst(w waiter, side competitor) (name int, found bool) {
	a := s.a
	held := s.heldBy(side)
	ofUser := a.order.HeldByUser(w.index).View()
	alone := max(a.shareOfName(&held, w.dominant), a.order.Fraction(&ofUser))
	if !ofUser.IsZero() { // a first job has its turn whatever its size, but a later one may lack only because shares are rounded
		alone += a.order.Fraction(&w.unit)
	}

	for name := range amount.Width(&held) {
		if w.isSpared && a.isSpecial(name) && w.unit.Get(name) == 0 {
			held.Set(name, a.order.HeldBy(w.role.index).Get(name))
		}

		if share := a.shareOfName(&held, name); alone < clearlyLess*share && s.hasRivalBetween(w, side, alone, share) {
			return name, true
		}
	}
	return 0, false
}

func (a *allocState) isSpecial(name int) bool { return name != cpus && a.sizes.Name(name) != "mem" }

// hasRivalBetween reports whether side is clearly poorer than a rival with the lower of two shares, but not with the higher one. Of the
// rival it counts only resources that w needs, because the others cannot help w.
func (s *siblingFinder) hasRivalBetween(w waiter, side competitor, lower, higher float64) bool {
	if s.isWithinGuarantee(side, w.dominant, w.unit.Get(w.dominant)) {
		return false
	}

	weight := s.weightOf(side)
	return slices.ContainsFunc(s.rivalsBelow(side.above().node), func(r rival) bool {
		if r.competitor == side || r.priority != s.a.order.Priority(w.index) || s.isWithinGuarantee(r.competitor, w.dominant, 0) {
			return false
		}

		var needed amount.Vec
		for name := range amount.Width(&w.unit) {
			if w.unit.Get(name) > 0 {
				needed.Set(name, r.held.Get(name))
			}
		}

		share := s.a.order.Fraction(&needed) / r.weight * weight
		return lower < clearlyLess*share && clearlyLess*share < higher
	})
}

// isWithinGuarantee reports whether a guarantee covers what x has of a resource, and so much more. Then its share does not count.
func (s *siblingFinder) isWithinGuarantee(x competitor, name int, more int64) bool {
	account := s.a.quota.Account(x.index, name)
	return !x.own && account.Guarantee > 0 && account.Consumed+more <= account.Guarantee
}

func (s *siblingFinder) weightOf(x competitor) float64 {
	return s.a.weightOf(branchName{x.name, x.own})
}

// heldBy returns a copy of the holdings that count in the share of x.
func (s *siblingFinder) heldBy(x competitor) amount.Vec {
	if x.own {
		return s.a.order.HeldBy(x.index).Vec()
	}

	held, known := s.held[x.node]
	if !known {
		held = s.a.weighs(x.node) // it may read each task below the role
		if s.held == nil {
			s.held = map[*node]amount.Vec{}
		}
		s.held[x.node] = held
	}
	return held.Clone()
}

// competitorsBelow yields the competitors directly below a role, or below the root if it is nil.
func (s *siblingFinder) competitorsBelow(parent *node) iter.Seq[competitor] {
	return func(yield func(competitor) bool) {
		var index int32
		if parent != nil {
			index = parent.index
			if !yield(competitor{parent, true}) {
				return
			}
		}

		for _, child := range s.a.order.Children(index) {
			if !yield(competitor{node: s.a.roles.list[child]}) {
				return
			}
		}
	}
}

// rivalsBelow returns the first rivals below a role.
func (s *siblingFinder) rivalsBelow(parent *node) []rival {
	list, known := s.rivals[parent]
	if known {
		return list
	}

	for x := range s.competitorsBelow(parent) {
		if r, is := s.asRival(x); is {
			list = append(list, r)
		}
		if len(list) == mostRivals {
			break
		}
	}

	if s.rivals == nil {
		s.rivals = map[*node][]rival{}
	}
	s.rivals[parent] = list
	return list
}

func (s *siblingFinder) asRival(x competitor) (_ rival, is bool) {
	if !s.a.order.HasListedBelow(x.index) {
		return rival{}, false
	}

	held := s.heldBy(x)
	if held.IsZero() {
		return rival{}, false
	}

	clients := s.a.clientsBelow(x.node)
	if x.own {
		clients = slices.Values(x.clients)
	}
	for c := range clients {
		if s.a.wantsMore(c) {
			return rival{x, held, s.weightOf(x), s.a.order.Priority(c.index)}, true
		}
	}
	return rival{}, false
}

// holderOf reports whether siblings and other users hold at least half of the amount that side has of a resource. It returns the
// largest of them. Other users of the role of w count as its own competitor.
func (s *siblingFinder) holderOf(w waiter, side competitor, name int) (_ competitor, found bool) {
	a, own := s.a, competitor{w.role, true}
	largest := holding{own, a.order.HeldBy(w.role.index).Get(name) - a.order.HeldByUser(w.index).Get(name)}
	others := largest.amount

	onlyOwnRoleCounts := w.isSpared && a.isSpecial(name) && w.unit.Get(name) == 0
	if onlyOwnRoleCounts {
		return own, others > 0
	}

	for x := own; x != side; x = x.above() {
		all := s.holdersBelow(x.above().node, name)
		held := s.heldBy(x)
		others += all.sum - held.Get(name)

		for _, h := range all.largest {
			if h.competitor != x && h.amount > largest.amount {
				largest = h
			}
		}
	}

	held := s.heldBy(side)
	return largest.competitor, 2*others >= held.Get(name)
}

func (s *siblingFinder) holdersBelow(parent *node, name int) holders {
	key := holdersKey{parent, name}
	all, known := s.holders[key]
	if known {
		return all
	}

	for x := range s.competitorsBelow(parent) {
		held := s.heldBy(x)
		h := holding{x, held.Get(name)}
		all.sum += h.amount

		if h.amount > all.largest[0].amount {
			all.largest = [2]holding{h, all.largest[0]}
		} else if h.amount > all.largest[1].amount {
			all.largest[1] = h
		}
	}

	if s.holders == nil {
		s.holders = map[holdersKey]holders{}
	}
	s.holders[key] = all
	return all
}

// sentence names the cause and the remedies. Package internal/jobs/runner looks for its first words.
func (s *siblingFinder) sentence(w waiter, side competitor, name int, holder competitor) string {
	held := s.a.sizes.Name(name)
	wanted := s.a.sizes.Name(w.dominant)

	remedy := fmt.Sprintf("guarantee %s to role %q", wanted, side.name)
	switch {
	case side.own: // its rivals are sub-roles, which would share a guarantee
		remedy = "move it to a sub-role with a guarantee of " + wanted
	case side.parent != nil:
		remedy += " and the roles above it"
	}
	if name != cpus {
		remedy += fmt.Sprintf(", or leave %s out of all shares with --fair-sharing-excluded-resource-names (Rules.Excluded)", held)
	}

	return fmt.Sprintf("Others come first, because role %q has used up its share with the %s of %s. To change that, %s",
		side.name, held, s.describeHolder(w, holder), remedy)
}

func (s *siblingFinder) describeHolder(w waiter, holder competitor) string {
	isOwnRole := holder.node == w.role
	switch {
	case isOwnRole && s.a.hasUser(w.client):
		return fmt.Sprintf("another user in role %q", holder.name)
	case holder.own: // that is the role of w, or one above it
		return fmt.Sprintf("another framework in role %q", holder.name)
	case s.reader.SeesRole(holder.name):
		return fmt.Sprintf("role %q", holder.name)
	}
	return "another of its sub-roles"
}
