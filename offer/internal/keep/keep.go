// Package keep has what the allocator remembers in order to keep room for waiting jobs (docs/allocator.md §6): room that rests after
// the end of a task, how long tasks take, and who has kept room in vain. The allocator decides who keeps room, and where.
//
// Clients and agents are numbered. Times are durations since the allocator's start.
package keep

import (
	"maps"
	"math"
	"time"
)

const never = time.Duration(math.MaxInt64)

// Book has all rests, lifetimes and pauses.
type Book struct {
	longest time.Duration
	most    int // records of each kind

	rests     rests
	cluster   Lifetime
	mean      time.Duration // of the lifetimes of late
	lifetimes map[User]lifetimes
	pauses    map[string]pause // by principal
}

// New returns an empty book. longest limits how long kept room is idle without progress. most limits the users that it remembers.
func New(longest time.Duration, most int) Book {
	return Book{longest: longest, most: most, rests: newRests(), lifetimes: map[User]lifetimes{}, pauses: map[string]pause{}}
}

// Clone returns an independent copy.
func (b *Book) Clone() Book {
	c := *b
	c.rests, c.lifetimes, c.pauses = b.rests.clone(), maps.Clone(b.lifetimes), maps.Clone(b.pauses)
	return c
}

// makeRoom lets m take one more record. If it is full, it drops the older half, so that this happens seldom.
func makeRoom[K comparable, V any](m map[K]V, most int, at func(V) time.Duration) {
	if len(m) < most {
		return
	}
	first, last := never, -never
	for _, v := range m { // any order: only the extremes count
		first, last = min(first, at(v)), max(last, at(v))
	}
	maps.DeleteFunc(m, func(_ K, v V) bool { return at(v) <= first+(last-first)/2 })
}

// times returns n times d, or never if that is too long.
func times(n, d time.Duration) time.Duration {
	if d > never/n {
		return never
	}
	return n * d
}
