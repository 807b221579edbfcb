package amount

import (
	"math"
	"math/bits"
)

// A Lineup finds the first agents of an order, without sorting the others. The fullest agents are first. Equally full ones are in the
// order of their lots, and then of their numbers.
type Lineup struct {
	free   []int64  // by agent; nil: all are equally full
	hashes []uint64 // by agent; nil: all have the same lot
	seed   uint64   // for the lots

	passed Place // with all agents before it
	found  []Place
	tied   Set
}

// A Place is the place of an agent in a Lineup.
type Place struct {
	Agent int32
	free  int64
	lot   uint64
}

func (x Place) before(y Place) bool {
	switch {
	case x.free != y.free:
		return x.free < y.free
	case x.lot != y.lot:
		return x.lot < y.lot
	}
	return x.Agent < y.Agent
}

// These are the limits within which a Lineup is faster than a sort.
const (
	ShortestList = 4 // a shorter one saves nothing
	LongestList  = 128
	MostLists    = 6
)

// Reset begins a new order. Only the agents that the caller has passed, or asks for no more, may change their entries in free.
func (l *Lineup) Reset(free []int64, hashes []uint64, seed uint64) {
	l.free, l.hashes, l.seed = free, hashes, seed
	l.passed = Place{free: math.MinInt64}
}

// Next returns the next agents of a set that are not passed: at most n, and all equally full. The list is valid until the next call.
func (l *Lineup) Next(n int, of Set) []Place {
	l.found = l.found[:0]
	latest := uint64(math.MaxUint64) // no later lot is among the first n

	for agent := range l.fullest(of).All() {
		if l.lotOf(agent) > latest {
			continue
		}

		l.insert(l.placeOf(agent), n)
		if len(l.found) < n {
			continue
		}
		if l.hashes == nil { // all later agents have higher numbers
			break
		}
		latest = l.found[n-1].lot
	}
	return l.found
}

// insert adds p to the agents found, unless it is passed. Only the first n stay.
func (l *Lineup) insert(p Place, n int) {
	if !l.passed.before(p) {
		return
	}

	at := len(l.found)
	l.found = append(l.found, p)
	for ; at > 0 && p.before(l.found[at-1]); at-- {
		l.found[at] = l.found[at-1]
	}
	l.found[at] = p
	l.found = l.found[:min(len(l.found), n)]
}

// fullest returns the fullest agents of a set that are not passed.
func (l *Lineup) fullest(of Set) Set {
	if l.free == nil {
		return of
	}

	l.tied = append(l.tied[:0], of...)
	least := int64(math.MaxInt64)
	firstWord := 0 // of those that have such an agent

	for w, word := range of {
		var tied uint64
		for ; word != 0; word &= word - 1 {
			bit := bits.TrailingZeros64(word)
			free := l.free[w*64+bit]
			if free > least {
				continue
			}

			if free <= l.passed.free && l.IsPassed(int32(w*64+bit)) {
				continue
			}

			if free < least {
				least, firstWord, tied = free, w, 0
			}
			tied |= 1 << bit
		}
		l.tied[w] = tied
	}

	clear(l.tied[:firstWord])
	return l.tied
}

// Pass passes the agent at p, and all that come before it in the order.
func (l *Lineup) Pass(p Place) { l.passed = p }

// IsPassed reports whether an agent is passed. Its entry in free must not have grown.
func (l *Lineup) IsPassed(agent int32) bool { return !l.passed.before(l.placeOf(agent)) }

func (l *Lineup) placeOf(agent int32) Place {
	p := Place{Agent: agent, lot: l.lotOf(agent)}
	if l.free != nil {
		p.free = l.free[agent]
	}
	return p
}

func (l *Lineup) lotOf(agent int32) uint64 {
	if l.hashes == nil {
		return 0
	}
	return Mix(l.seed ^ l.hashes[agent])
}

// Mix spreads every bit of x over the result.
func Mix(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}
