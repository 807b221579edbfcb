package offer

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
)

// This file decides which clients get rounds. It judges only by their answers. rounds.go has the overview.

// doubt says why a client has rounds.
type doubt uint8

const (
	trusted     doubt = iota
	wrongHint         // it leaves room unused that its hint asks for
	mayNeedLess       // its tasks may fit where no unit does: it asks for Leftovers, or its unit is too large
	keepsOffers       // it has no hint, and the offers that it keeps may fill its cap
	mayBePicky        // it has no hint, and may need the very agents on which room is kept for others
	doubts            // their number
)

const (
	mostMisses    = 8                // so many launches restore the trust in any hint
	shapePatience = 30 * time.Second // after a single miss of a hint with shapes, which is mostly a race with the next hint
	leastKept     = time.Second      // an offer that is answered sooner was not kept
)

// evidence has what the answers of a client say against its hint, or against the cap.
type evidence struct {
	misses   int  // the answers that contradict them, less the launches that agree with them
	since    Time // when the offer of the first one was made
	smaller  int  // launches of less than a unit
	declined bool // it has left an offer unused
	waited   bool // it lacked room at the last review, too
}

func (e *evidence) miss(offered Time) {
	if e.misses == 0 {
		e.since = offered
	}
	e.misses = min(e.misses+1, mostMisses)
}

// forgetKinds is called when a hint lists other tasks. If trial offers have helped before, the new hint is probably wrong, too.
func (e *evidence) forgetKinds(helped bool) {
	e.smaller = 0
	if !helped {
		e.misses = 0
	}
}

// doubtOf is called once in each review.
func (r *rounds) doubtOf(c *client) doubt {
	x := r.of(c)
	if !c.mayHaveTasks() {
		x.waited = false
		return trusted
	}

	waited := x.waited
	x.waited = c.wantsLeftovers() || r.hasTooLargeUnit(c)

	switch {
	case c.hint != nil && r.keepsMissing(c):
		return wrongHint
	case waited && x.waited:
		return mayNeedLess
	case !c.isCut() && r.a.order.Listed > 1 && (r.keepsMissing(c) || r.keepsOffersAtCap(c)):
		return keepsOffers
	case c.hint == nil && x.declined && r.a.order.IsBelowFairShare(c.index):
		return mayBePicky
	}
	return trusted
}

func (r *rounds) keepsMissing(c *client) bool {
	x := r.of(c)
	patience := firstRound
	if x.misses == 1 && c.hint != nil && len(c.hint.Shapes) > 0 && x.pace.latest < leastKept {
		patience = shapePatience
	}
	return x.misses > 0 && r.a.now.Sub(x.since) >= patience
}

func (r *rounds) keepsOffersAtCap(c *client) bool {
	return r.a.order.IsSated(c.index) && slices.ContainsFunc(c.offers, r.isKept)
}

// hasTooLargeUnit reports whether c waits, and launches less than its unit, or has a plain hint that fits no agent.
func (r *rounds) hasTooLargeUnit(c *client) bool {
	if !c.isCut() {
		return false
	}

	fitsNoAgent := len(c.hint.Shapes) == 0 && r.a.keeper.IsImpossible(c.index, 0)
	return (r.of(c).smaller > 1 || fitsNoAgent) && c.waits() > 0
}

// judgeUnused counts a miss if the hint has asked for o, or if a client without a hint has kept it.
func (r *rounds) judgeUnused(o *offer) {
	c := o.client
	x := r.of(o.client)
	x.declined = true

	switch {
	case c.hint != nil:
		if r.isForNextTask(o) {
			x.miss(o.made)
		}
	case r.a.now.Sub(o.made) >= leastKept:
		x.miss(o.made)
	default:
		x.misses = max(x.misses-1, 0)
	}
}

// isForNextTask reports whether o has room for the first waiting task that may use its agent. A client with an exact hint may still
// decline room for later tasks, to keep its own order. It may also decline backfill, and a part of the room for a gang.
func (r *rounds) isForNextTask(o *offer) bool {
	for i := range o.client.shapes {
		s := &o.client.shapes[i]
		if s.Count > 0 && s.allows(o.agent) && o.agent.total.Res.ContainsQuantities(s.Unit) {
			isWhole := !s.isGang() || o.job == s.kind
			return isWhole && !o.lent && o.b.Res.ContainsQuantities(s.Unit) && s.findsNamedIn(o.b.Res)
		}
	}
	return false
}

// findsNamedIn reports whether room has the fixed ports and the volumes of s. Other tasks may hold them.
func (s *shape) findsNamedIn(room resource.Resources) bool {
	for _, id := range s.Volumes {
		if !amount.HasVolume(room, id) {
			return false
		}
	}
	if len(s.Ports) == 0 {
		return true
	}

	_, tasks := s.fixedPortsIn(room)
	return tasks > 0
}

// judgeLaunch counts a launch for or against the description of its client.
func (r *rounds) judgeLaunch(offers []*offer, used *amount.Bundle, onTrial bool) {
	c := offers[0].client
	x := r.of(c)

	switch {
	case !onTrial || c.hint != nil && r.isAsHinted(offers, used):
		x.misses = max(x.misses-1, 0)
	case x.misses > 0:
		x.miss(offers[0].made)
	}

	if len(c.shapes) == 1 && !used.Res.ContainsQuantities(c.shapes[0].Unit) {
		x.smaller = min(x.smaller+1, mostMisses)
	} else if x.smaller > 0 && used.Res.Quantities().Equal(c.shapes[0].Unit) {
		x.smaller = 0
	}
}

// isAsHinted reports whether the hint would have cut exactly used from these offers.
func (r *rounds) isAsHinted(offers []*offer, used *amount.Bundle) bool {
	var pool resource.Resources
	for _, o := range offers {
		pool = pool.Add(o.b.Res)
	}

	c := offers[0].client
	var wait tasks
	for i := range c.shapes {
		wait[i] = c.shapes[i].Count
	}

	sum, _ := c.spend(&wait, offers[0].agent, pool.Quantities(), nil)
	return used.Res.ContainsQuantities(sum) && r.a.needed(pool, resource.Resources{}, sum).Contains(used.Res)
}

// mayHaveTasks reports whether c has not ruled out all offers by its hint.
func (c *client) mayHaveTasks() bool {
	return c.hint == nil || countOf(c.shapes) > 0 || c.wantsUnlisted()
}

func (c *client) wantsUnlisted() bool { return c.hint.Leftovers && c.hint.Unlisted > 0 }

func countOf(shapes []shape) (tasks int64) {
	for i := range shapes {
		tasks += int64(shapes[i].Count)
	}
	return tasks
}
