package queue

import (
	"cmp"
	"math"
	"slices"
)

// index finds the agents with room for some needs, in the order in which they are filled. The root of the roles has
// the index of the unreserved resources. A role with reservations has an index of their agents.
//
// Agents with about the same free cpus and gpus share a shelf. In one tree for all, an agent with free cpus and another
// with free memory would together look like an agent with both.
type index struct {
	shelves []*shelf // those with agents; the most cpus first
	spare   []*shelf
}

type shelf struct {
	label  int64
	cpus   int64 // no agent has more
	agents tree
}

// entry is an agent in an index. Its values are the negated free amounts, so that a node knows the most below it.
type entry struct {
	node
	owner *team
	empty bool // the entry describes the agent without jobs
	shelf *shelf
}

func (e *entry) index() *index {
	if e.empty {
		return &e.owner.emptyAgents
	}
	return &e.owner.agents
}

// addEntries adds an active agent to the indexes.
func (q *Queue) addEntries(g *agent) {
	for _, empty := range []bool{false, true} {
		g.entries = append(g.entries, &entry{node: node{agent: g}, owner: q.root, empty: empty})
		for _, t := range g.owners {
			g.entries = append(g.entries, &entry{node: node{agent: g}, owner: t, empty: empty})
		}
	}
	for _, e := range g.entries {
		q.shelve(e)
	}
}

func (g *agent) dropEntries() {
	for _, e := range g.entries {
		e.unshelve()
	}
	g.entries = nil
}

// touch records that the room of g has changed.
func (q *Queue) touch(g *agent) {
	g.worth.known = false
	if !g.moved {
		g.moved, q.moved = true, append(q.moved, g)
	}
	if len(q.moved) > 2*len(q.agentOf)+16 { // agents come and go, and nothing searches
		q.reindex()
	}
}

// gained records that jobs may fit on g that did not fit before.
func (q *Queue) gained(g *agent) {
	q.touch(g)
	q.opened(g)
}

// opened is like gained, for an agent whose room is the same, but is no longer kept.
func (q *Queue) opened(g *agent) {
	q.grown[q.grew%uint64(len(q.grown))] = g
	q.grew++
	q.search.pass++
}

// reindex updates the entries of all agents that have changed. Every search begins with it.
func (q *Queue) reindex() {
	for i, g := range q.moved {
		for _, e := range g.entries[:len(g.entries)/2] {
			e.unshelve()
			q.shelve(e)
		}
		g.moved, q.moved[i] = false, nil
	}
	q.moved = q.moved[:0]
}

// rankOf returns the place of g in the order of filling.
func (q *Queue) rankOf(g *agent) key {
	k := key{min(g.size.total[gpus], 1), int64(math.Float64bits(g.fill()))}
	if q.cfg.Fill != Spread {
		k[1] = -k[1]
	}
	return k
}

// shelve puts e on its shelf, unless nothing is free.
func (q *Queue) shelve(e *entry) {
	g := e.agent
	m := &g.empty
	if !e.empty {
		m, e.key = &g.room, q.rankOf(g)
	}
	if n := len(g.size.total); e.own == nil {
		values := make(vec, 2*n)
		e.own, e.least = values[:n:n], values[n:]
	}
	for r := range e.own {
		if e.owner == q.root {
			_, open := g.usable(m, nil, r)
			e.own[r] = -open
		} else {
			e.own[r] = -max(m.all(r), 0)
		}
	}
	if e.own.isZero() {
		return
	}
	free := -e.own[cpus]
	bits := 4
	if free > 16*whole {
		bits = 1
	}
	least := leading(free, bits)
	label := least<<2 | min(g.size.total[gpus], 1)<<1 | min(-e.own[gpus], 1)
	x := e.index()
	at, found := x.locate(label)
	if !found {
		var s *shelf
		if n := len(x.spare); n > 0 {
			s, x.spare = x.spare[n-1], x.spare[:n-1]
		} else {
			s = new(shelf)
		}
		s.label, s.cpus = label, 2*least
		x.shelves = slices.Insert(x.shelves, at, s)
	}
	e.shelf = x.shelves[at]
	e.shelf.agents.insert(&e.node)
}

func (x *index) locate(label int64) (int, bool) {
	return slices.BinarySearchFunc(x.shelves, label, func(s *shelf, label int64) int { return cmp.Compare(label, s.label) })
}

func (e *entry) unshelve() {
	s := e.shelf
	if s == nil {
		return
	}
	s.agents.remove(&e.node)
	if e.shelf = nil; s.agents.root == nil {
		x := e.index()
		at, _ := x.locate(s.label)
		x.shelves, x.spare = slices.Delete(x.shelves, at, at+1), append(x.spare, s)
	}
}

// hasRoom reports whether the values of an entry have room for v.
func (v vec) hasRoom(values vec) bool {
	for r, need := range v {
		if need > -values.get(r) {
			return false
		}
	}
	return true
}

// each calls yield for the agents that seem to have room for needs, in any order, until it returns false.
func (x *index) each(needs vec, yield func(*agent) bool) {
	for _, s := range x.shelves {
		if s.cpus < needs[cpus] || !s.agents.root.each(needs, yield) {
			return
		}
	}
}

func (n *node) each(needs vec, yield func(*agent) bool) bool {
	for ; n != nil && needs.hasRoom(n.least); n = n.right {
		if needs.hasRoom(n.own) && !yield(n.agent) || !n.left.each(needs, yield) {
			return false
		}
	}
	return true
}

// inOrder is like each, in the order of filling. It returns false if yield did.
func (x *index) inOrder(needs vec, yield func(*agent) bool) bool {
	pass := needs.hasRoom
	heads := make([]*node, 0, 64)
	for _, s := range x.shelves {
		if s.cpus < needs[cpus] {
			break
		}
		if n := s.agents.root.find(pass); n != nil {
			heads = append(heads, n)
		}
	}
	for len(heads) > 0 {
		best := 0
		for i, n := range heads[1:] {
			if n.before(heads[best]) {
				best = i + 1
			}
		}
		if !yield(heads[best].agent) {
			return false
		}
		if heads[best] = heads[best].findAfter(pass); heads[best] == nil {
			heads = without(heads, best)
		}
	}
	return true
}
