package offer

import (
	"container/heap"
	"fmt"
	"iter"
	"slices"
)

// This file finds the inverse offers and filters that end next. Each Poll and each NextDeadline asks for them, and a large maintenance
// has one for each framework on each agent.

// pairEnds is a min-heap of the agents that have a pair with a deadline or a filter, by the first of these times.
type pairEnds struct {
	list  []pairEnd
	slots []int32 // by agent: its index in list plus one; 0: it is not there
}

type pairEnd struct {
	at    Time
	agent int32
}

// firstEnd returns when the first inverse offer or filter of g ends, or 0 if none does.
func (g *agent) firstEnd() (first Time) {
	for _, p := range g.pairs {
		for _, t := range [...]Time{p.deadline, p.until} {
			if t != 0 && (first == 0 || t < first) {
				first = t
			}
		}
	}
	return first
}

// renew is called after the pairs of g have changed.
func (e *pairEnds) renew(g *agent) {
	at := g.firstEnd()
	i, listed := e.find(g.index)

	switch {
	case listed && at == 0:
		heap.Remove(e, i)
	case listed:
		e.list[i].at = at
		heap.Fix(e, i)
	case at != 0:
		heap.Push(e, pairEnd{at, g.index})
	}
}

// find returns the index of an agent in the list.
func (e *pairEnds) find(agent int32) (i int, listed bool) {
	if int(agent) >= len(e.slots) || e.slots[agent] == 0 {
		return 0, false
	}
	return int(e.slots[agent]) - 1, true
}

// next returns the first end, if there is any.
func (e *pairEnds) next() (first pairEnd, any bool) {
	if len(e.list) == 0 {
		return pairEnd{}, false
	}
	return e.list[0], true
}

func (e *pairEnds) clone() pairEnds {
	return pairEnds{list: slices.Clone(e.list), slots: slices.Clone(e.slots)}
}

// check compares the heap with the pairs of all agents.
func (e *pairEnds) check(agents iter.Seq[*agent]) error {
	count := 0
	for g := range agents {
		want := g.firstEnd()
		i, listed := e.find(g.index)
		if listed != (want != 0) || listed && e.list[i] != (pairEnd{want, g.index}) {
			return fmt.Errorf("the first inverse offer or filter of agent %q ends at %d, and is listed wrongly", g.id, want)
		}
		if listed && e.Less(i, (i-1)/2) {
			return fmt.Errorf("the inverse offers and filters of agent %q end earlier than their place says", g.id)
		}

		if listed {
			count++
		}
	}

	if count != len(e.list) {
		return fmt.Errorf("%d agents have inverse offers or filters that end, but %d are listed", count, len(e.list))
	}
	return nil
}

// The methods below are for container/heap.

func (e *pairEnds) Len() int { return len(e.list) }

func (e *pairEnds) Less(i, j int) bool { return e.list[i].at < e.list[j].at }

func (e *pairEnds) Swap(i, j int) {
	e.list[i], e.list[j] = e.list[j], e.list[i]
	e.slots[e.list[i].agent] = int32(i + 1)
	e.slots[e.list[j].agent] = int32(j + 1)
}

func (e *pairEnds) Push(x any) {
	end := x.(pairEnd)
	for int(end.agent) >= len(e.slots) {
		e.slots = append(e.slots, 0)
	}

	e.list = append(e.list, end)
	e.slots[end.agent] = int32(len(e.list))
}

func (e *pairEnds) Pop() any {
	last := e.list[len(e.list)-1]
	e.list = e.list[:len(e.list)-1]
	e.slots[last.agent] = 0
	return last
}
