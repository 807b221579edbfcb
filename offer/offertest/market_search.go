package offertest

import (
	"cmp"
	"fmt"
	"slices"
)

// This file searches for the counterexamples of CheckFairness and CheckDivision.
//
// In a small cluster, whole tasks can explain a loss, so it proves nothing. But what they explain does not grow with the cluster, and
// an unfair share does. So the search plays many small cases, and enlarges those with the worst losses.

// loss is the number of tasks that a user lacks in a case.
type loss struct {
	tasks     int
	allowed   int // because tasks are whole
	complaint string
}

// severity is at least 1 if the loss is more than the allowance.
func (l loss) severity() float64 { return float64(l.tasks) / float64(l.allowed+1) }

// counts reports whether the loss breaks a property.
func (l loss) counts() bool { return l.tasks > l.allowed }

// consider replaces l by another loss, if that is more severe.
func (l *loss) consider(tasks, allowed int, complaint string, args ...any) {
	if other := (loss{tasks: tasks, allowed: allowed}); other.severity() > l.severity() {
		other.complaint = fmt.Sprintf(complaint, args...)
		*l = other
	}
}

// These limits keep CheckFairness at about a second. They count started tasks and not time, so every computer gives the same verdicts.
const (
	climbingTasks  = 20_000 // for one property
	shrinkingTasks = 20_000 // for one counterexample
	mostDoublings  = 4      // of one cluster
)

// search plays cases with one policy.
type search struct {
	play    func(market) (taskCounts, error)
	known   map[market]taskCounts
	started int   // tasks of all cases so far
	err     error // the first one
}

func newSearch(play func(market) (taskCounts, error)) *search {
	return &search{play: play, known: make(map[market]taskCounts)}
}

// tasks returns how many tasks each user of m starts.
func (s *search) tasks(m market) taskCounts {
	got, known := s.known[m]
	if !known && s.err == nil {
		got, s.err = s.play(m)
		s.known[m] = got
		for _, n := range got {
			s.started += n
		}
	}
	return got
}

// counterexample describes the smallest case that it finds in which a loss counts. It returns "" if it finds none.
func (s *search) counterexample(markets []market, check func(market) loss) string {
	m, found := s.find(markets, check)
	if !found || s.err != nil {
		return ""
	}
	m = s.shrink(m, check)
	return m.tell(s.tasks(m), check(m).complaint)
}

// find tries all markets. Then it climbs from those with a loss, the most severe first.
func (s *search) find(markets []market, check func(market) loss) (market, bool) {
	severity := make(map[market]float64)
	var suspects []market
	for _, m := range markets {
		l := check(m)
		if l.counts() {
			return m, true
		}
		if l.tasks > 1 { // one task is only rounding
			suspects, severity[m] = append(suspects, m), l.severity()
		}
	}
	slices.SortStableFunc(suspects, func(x, y market) int { return cmp.Compare(severity[y], severity[x]) })
	limit := s.started + climbingTasks
	for _, m := range suspects {
		if large, found := s.climb(m, check, limit); found {
			return large, true
		}
	}
	return market{}, false
}

// climb follows a loss that grows with the cluster. If it grows too slowly, climb changes the tasks to make it worse.
func (s *search) climb(m market, check func(market) loss, limit int) (market, bool) {
	for s.started < limit {
		large, grows := enlarge(m, check)
		if check(large).counts() {
			return large, true
		}
		if !grows {
			break
		}
		worst := m
		for _, x := range m.reshaped() {
			if check(x).severity() > check(worst).severity() {
				worst = x
			}
		}
		if worst == m {
			break
		}
		m = worst
	}
	return market{}, false
}

// enlarge doubles the cluster until the loss counts, or as long as it may still come to count. It reports whether the loss grew.
func enlarge(m market, check func(market) loss) (large market, grows bool) {
	for left := mostDoublings; left > 0 && !check(m).counts(); left-- {
		large = m
		large.total = m.total.times(2)
		before, after := check(m), check(large)
		if after.counts() {
			return large, true
		}
		if 2*after.tasks < 3*before.tasks {
			break
		}
		m, grows = large, true
		if after.severity()*float64(int(1)<<(left-1)) < 1 {
			break
		}
	}
	return m, grows
}

// shrink makes a counterexample smaller, step by step.
func (s *search) shrink(m market, check func(market) loss) market {
	limit := s.started + shrinkingTasks
	return m.shrink(func(x market) bool { return s.started < limit && check(x).counts() })
}
