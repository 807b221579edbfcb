package keep

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/fairshare"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file reads from the filled model why a client has got no more.

// bound says what has stopped the next job of a shape when the targets were computed.
type bound struct {
	by        obstacle
	role      role.Name           // with byLimit; with byGuarantees, it may be the role with the largest one
	guarantee resource.Quantities // of that role, for the resource that is short
}

type obstacle uint8

const (
	byOthers   obstacle = iota // the room is in the fair shares of other users
	byOwnTasks                 // no other user has a fair share
	byLongRunning
	byMaintenance
	byLimit
	byGuarantees
	byPriority
)

// boundOf says what has stopped the first waiting shape of c.
func (m *model) boundOf(c *client) bound {
	k, x, s := m.k, &m.clients[c.index], c.firstWaiting()
	if s == nil {
		return bound{}
	}
	w := &x.shapes[slices.Index(c.shapes, s)]
	for r, has := c.Role, w.Limit != nil; has; r, has = r.Parent() {
		if w.Limit == m.roles[r] {
			return bound{by: byLimit, role: r}
		}
	}
	if w.Got == 0 && k.hasQuota() {
		if b, is := m.guaranteeAgainst(s); is {
			return b
		}
	}
	switch {
	case w.Limit == m.Root && !k.quota.Required().IsZero():
		return bound{by: byGuarantees}
	case w.Got == 0 && !m.drained.sumsToJob(s):
		if k.sumsToJob(s, k.tasksBeforeMaintenance) {
			return bound{by: byLongRunning}
		}
		return bound{by: byMaintenance}
	case m.yieldsToPriority(c):
		return bound{by: byPriority}
	case m.winners.hasOtherThan(x.user):
		return bound{by: byOthers}
	}
	return bound{by: byOwnTasks}
}

// guaranteeAgainst reports whether the guarantees of other roles, used or not, leave too little for even one job of s.
func (m *model) guaranteeAgainst(s *shape) (_ bound, is bool) {
	k, own := m.k, s.client.Role
	for i := range s.unit.Len() {
		if s.needs(i) == 0 {
			continue
		}
		left, most, largest := m.Total(i), int64(0), own
		for _, name := range k.guaranteed {
			if parent, has := name.Parent(); own.IsWithin(name) || has && !own.IsWithin(parent) {
				continue // it is the job's own guarantee, or a part of its parent's
			}
			q := m.roles[name].Guarantee(i)
			left -= q
			if q > most {
				most, largest = q, name
			}
		}
		if most > 0 && left < s.needs(i) {
			var v amount.Vec
			v.Set(i, most)
			return bound{byGuarantees, largest, k.sizes.Quantities(&v)}, true
		}
	}
	return bound{}, false
}

// isSparedInFill reports whether a role above n has left its special resources out of its share. They still count in its recent work.
func isSparedInFill(n *fairshare.Node) bool {
	for ; n != nil; n = n.Up {
		if n.IsUsedUp() && n.Lead == 0 {
			return true
		}
	}
	return false
}
