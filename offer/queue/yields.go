package queue

import "slices"

// yields records which jobs have given up their room to which. It is what makes stops end.
//
// A job may take the room of the same other job only maxYields times. So every stop, by any rule, lowers the number of
// stops that all pairs of jobs have left, and only calls from outside raise that number.
//
// In practice stops end much sooner, because no job stops one that has displaced it, directly or through others. The
// one exception is a job within its guarantee against a plain borrower.
type yields struct {
	to   edges // by the job that gave up its room
	from edges // the same by the job that got it
}

// edges counts something for pairs of jobs.
type edges map[JobID]map[JobID]int

const maxYields = 4

func (e edges) set(a, b JobID, n int) {
	if e[a] == nil {
		e[a] = map[JobID]int{}
	}
	e[a][b] = n
}

func (e edges) remove(a, b JobID) {
	delete(e[a], b)
	if len(e[a]) == 0 {
		delete(e, a)
	}
}

// add records that victim has given up its room to each of the takers. It undoes list.
func (y *yields) add(victim JobID, takers ...JobID) {
	for _, taker := range takers {
		y.set(victim, taker, min(y.to[victim][taker]+1, maxYields))
	}
}

func (y *yields) set(victim, taker JobID, n int) {
	y.to.set(victim, taker, n)
	y.from.set(taker, victim, n)
}

func (y *yields) knows(id JobID) bool { return y.to[id] != nil || y.from[id] != nil }

// renew lets a job take room again that has lost its own for a reason that is gone.
func (y *yields) renew(taker JobID) {
	for victim := range y.from[taker] { // any order: it fills maps
		y.set(victim, taker, 1)
	}
}

// forget removes a job that has ended or changed.
func (y *yields) forget(id JobID) {
	if len(y.to) == 0 { // saves time
		return
	}

	for victim := range y.from[id] { // any order: it changes maps
		y.to.remove(victim, id)
		y.renew(victim)
	}
	for taker := range y.to[id] { // any order: it changes maps
		y.from.remove(taker, id)
	}
	delete(y.to, id)
	delete(y.from, id)
}

// displacers returns the jobs that have displaced a job, directly or through others.
func (y *yields) displacers(id JobID) map[JobID]bool {
	found := map[JobID]bool{}
	for open := []JobID{id}; len(open) > 0; open = open[1:] {
		for taker := range y.to[open[0]] { // any order: the result is a set
			if !found[taker] {
				found[taker], open = true, append(open, taker)
			}
		}
	}
	return found
}

// list returns Status.YieldedTo.
func (y *yields) list(victim JobID) (takers []JobID) {
	for taker, n := range y.to[victim] { // any order: the result is sorted
		takers = append(takers, slices.Repeat([]JobID{taker}, n)...)
	}
	slices.Sort(takers)
	return takers
}

// clear forgets everything. After a change of quota or weights, it may be right to undo earlier stops.
func (y *yields) clear() { *y = yields{edges{}, edges{}} }
