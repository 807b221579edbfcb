package next

import (
	"math"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file has what comes before shares: priorities, and the orders of users.

// SetPriority sets the priority of client c. The highest is asked first.
func (o *Order) SetPriority(c int32, priority int) {
	o.ranked, o.clients[c].priority = o.ranked || priority != 0, priority
	o.renewTop()
}

// Priority returns the value of SetPriority, or 0.
func (o *Order) Priority(c int32) int { return o.clients[c].priority }

// HasPriorities reports whether a client has ever had a priority.
func (o *Order) HasPriorities() bool { return o.ranked }

// HasHigher reports whether a listed client has a higher priority than client c.
func (o *Order) HasHigher(c int32) bool { return o.ranked && o.Priority(c) < o.top }

func (o *Order) renewTop() { o.top = o.topOf(o.listed) }

// topOf returns the highest priority of these clients.
func (o *Order) topOf(clients amount.Set) int {
	if !o.ranked {
		return 0
	}
	top := math.MinInt
	for c := range clients.All() {
		top = max(top, o.Priority(c))
	}
	return top
}

// Overtakes reports whether client c comes before d by priority, or in the order of a user. Shares and lots overtake nobody.
func (o *Order) Overtakes(c, d int32, cycle, agent uint64) bool {
	if !o.rules.Foreign || o.Priority(c) != o.Priority(d) {
		return o.Priority(c) > o.Priority(d)
	}
	order := o.byRole
	if n := o.clients[c].role; n == o.clients[d].role {
		order = o.roles[n].order
	}
	if _, ours := order.(*drf.Sorter); ours || !o.IsListed(d) {
		return false
	}
	both, first := Who{Cycle: cycle, Agent: agent}, d
	both.Among.Add(c)
	both.Among.Add(d)
	o.Ask(&both, func(x int32) bool { first = x; return false })
	return first == c
}
