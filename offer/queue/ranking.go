package queue

import (
	"cmp"
	"slices"
)

// ranking is a list of teams, sorted by compareRanks. Most changes are near one of its ends, so it moves the shorter side.
type ranking struct {
	memory []*team
	unused int // at the beginning of memory
}

func (r *ranking) teams() []*team { return r.memory[r.unused:] }

// fill replaces the teams by list, without the teams that are left out.
func (r *ranking) fill(list []*team, leftOut func(*team) bool) {
	old := r.memory
	r.memory = slices.DeleteFunc(append(old[:0], list...), leftOut)
	r.unused = 0
	clear(old[min(len(list), len(old)):]) // or dropped teams would stay in memory
}

// locate returns the place of t. A team whose job has just started or ended is usually near the end, and the teams there
// are still in the processor's cache.
func (r *ranking) locate(t *team) (at int, found bool) {
	const recent = 128
	list, from := r.teams(), 0
	if n := len(list) - recent; n > recent && compareRanks(list[n], t) < 0 {
		from = n
	}
	at, found = slices.BinarySearchFunc(list[from:], t, compareRanks)
	return from + at, found
}

func (r *ranking) insert(t *team) {
	list := r.teams()
	at := len(list)
	if at > 0 && compareRanks(list[at-1], t) > 0 {
		at, _ = r.locate(t)
	}
	if r.unused > 0 && at <= len(list)/2 {
		r.unused--
		copy(r.teams(), list[:at])
		r.teams()[at] = t
		return
	}
	if r.unused > len(list) && len(r.memory) == cap(r.memory) {
		r.memory, r.unused = slices.Delete(r.memory, 0, r.unused), 0
	}
	r.memory = slices.Insert(r.memory, r.unused+at, t)
}

// remove removes t, if it is there.
func (r *ranking) remove(t *team) {
	list := r.teams()
	if len(list) == 0 {
		return
	}
	at, found := 0, list[0] == t // the usual case
	if !found {
		at, found = r.locate(t)
	}
	switch {
	case !found:
	case at >= len(list)/2:
		r.memory = slices.Delete(r.memory, r.unused+at, r.unused+at+1)
	default:
		copy(list[1:], list[:at])
		list[0], r.unused = nil, r.unused+1
	}
}

func compareRanks(t, u *team) int {
	switch {
	case t.share != u.share:
		return cmp.Compare(t.share, u.share)
	case t.turn != u.turn:
		return cmp.Compare(t.turn, u.turn)
	}
	return compareNames(t, u)
}
