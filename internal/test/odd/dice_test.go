package odd_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

var (
	agentIDs = []offer.AgentID{"a1", "a2", "a3", "a4", "a5"}
	roles    = []role.Name{"a", "x", "a/b", "a/c", "y", "a/b/d"}
)

// dice draws values. Each history has its own bias (swarm testing), so that rare values meet.
type dice struct {
	*rand.Rand
	oddOneIn   int           // one in so many values is odd
	roles      []role.Name   // the roles in use
	favourite  string        // a resource that agents and demands have more often than others
	oddTime    time.Duration // an odd duration that is drawn more often than others
	hugeAgents bool          // agents may have huge amounts
	byUnits    bool          // the allocator has the policy ByUnits
}

func newDice(source rand.Source) *dice {
	d := &dice{Rand: rand.New(source)}
	d.oddOneIn = pick(d, 2, 4, 10, 30)
	d.roles = roles[:2+d.IntN(len(roles)-1)]
	d.favourite = pick(d, "disk", "disk", "disk", "gpus", "gpus", "ports", "licences", "custom")
	d.oddTime = pick[time.Duration](d, 1, 1<<62, math.MaxInt64, math.MaxInt64)
	d.hugeAgents = d.oneIn(3)
	return d
}

func (d *dice) oneIn(n int) bool { return d.IntN(n) == 0 }
func (d *dice) isOdd() bool      { return d.oneIn(d.oddOneIn) }

func pick[T any](d *dice, from ...T) T { return from[d.IntN(len(from))] }

// usually returns usual, or now and then one of the odd values.
func usually[T any](d *dice, usual T, odd ...T) T {
	if d.isOdd() {
		return pick(d, odd...)
	}
	return usual
}

// takeOne removes an item from a list, if it has one.
func takeOne[T any](d *dice, list *[]T) (item T, found bool) {
	if len(*list) == 0 {
		return item, false
	}

	i := d.IntN(len(*list))
	item = (*list)[i]
	*list = slices.Delete(*list, i, i+1)
	return item, true
}

func (d *dice) role() role.Name      { return pick(d, d.roles...) }
func (d *dice) agent() offer.AgentID { return pick(d, agentIDs...) }

// number has odd values on both sides of the allocator's limit for counts, and values whose sum overflows.
func (d *dice) number(usual ...int) int {
	return usually(d, pick(d, usual...), 0, 1, 1000, 1<<26, 1<<26+1, math.MaxInt32, math.MaxInt/2+1, math.MaxInt)
}

func (d *dice) duration(usual ...time.Duration) time.Duration {
	anyOdd := pick(d, 0, 1, 72*time.Hour, 1<<61, 1<<62, math.MaxInt64-1, math.MaxInt64)
	return usually(d, pick(d, usual...), d.oddTime, anyOdd)
}

// origin returns the time at which a history begins.
func (d *dice) origin() offer.Time {
	return usually(d, 0, 1, offer.Time(-time.Minute), 1<<60, 1<<62)
}

// pause returns a time that passes. Its values lie around the timeouts of the default rules.
func (d *dice) pause() time.Duration {
	return pick(d, 10*time.Millisecond, time.Second, time.Second, 6*time.Second, 25*time.Second, 90*time.Second, 10*time.Minute, 2*time.Hour)
}

// longPause is like pause, but may take a year. It is for state machines that have no periodic work.
func (d *dice) longPause() time.Duration {
	if d.oneIn(4) {
		return usually(d, d.pause(), 1, 72*time.Hour, 366*24*time.Hour)
	}
	return d.pause()
}

func (d *dice) window(now offer.Time) offer.Window {
	if d.oneIn(8) {
		return offer.Window{}
	}

	start := now.Add(d.duration(0, 30*time.Second))
	return offer.Window{
		Start:    usually(d, start, start, 0, 1, -1, math.MinInt64, math.MaxInt64-1, math.MaxInt64),
		Duration: d.duration(0, time.Minute, offer.Endless),
	}
}

func (d *dice) weights() []role.Weight {
	weight := usually(d, pick(d, 0.5, 1, 3), 0, math.SmallestNonzeroFloat64, 1e-300, 1e-18, 1e18, 1e300, math.MaxFloat64)
	return []role.Weight{{Role: d.role(), Weight: weight}}
}

func (d *dice) share() float64 {
	return usually(d, d.Float64(), 0, 1, math.SmallestNonzeroFloat64, 1e300)
}
