package queue

import (
	"cmp"
	"math"
	"slices"

	"github.com/proffer-go/proffer/offer/queue/internal/tree"
	"github.com/proffer-go/proffer/offer/queue/internal/vector"
)

// index finds the agents with room for some needs, in the order in which they are filled. The root of the roles has
// the index of the unreserved resources. A role with reservations has an index of their agents.
//
// Agents with about the same free cpus and gpus share a bucket. In one tree for all, an agent with free cpus and another
// with free memory would together look like an agent with both.
type index struct {
	buckets []*bucket // those with agents; the most cpus first
	agents  int
	unused  *bucket              // memory for the next bucket
	few     []*tree.Node[*agent] // memory for inOrder
}

type bucket struct {
	label  int64
	cpus   int64 // no agent has more
	agents tree.Tree[*agent]
}

// view says which agents an index has, and with which resources.
type view uint8

const (
	freeAgents   view = iota // as they are now
	askingAgents             // the same, while they ask; only with Config.Pull
	emptyAgents              // without jobs
	allAgents                // the same, also if they are not active or have maintenance. Its index has only the inactive ones
	views
)

// entry is an agent in an index. Its values are the negated free amounts, so that a node knows the most below it.
type entry struct {
	tree.Node[*agent]
	owner  *team
	view   view
	index  *index
	bucket *bucket
}

// addEntries adds an agent to the indexes.
func (q *Queue) addEntries(g *agent) {
	for _, t := range g.owners {
		if t.agents == nil {
			t.agents = new([views]index)
		}
	}

	for v := range views {
		if v == askingAgents && !q.cfg.Pull || g.active == (v == allAgents) {
			continue
		}
		for _, t := range append([]*team{q.root}, g.owners...) {
			e := &entry{Node: tree.Node[*agent]{Item: g, Name: (*string)(&g.spec.ID)}, owner: t, view: v, index: &t.agents[v]}
			g.entries = append(g.entries, e)
			q.file(e)
		}
	}
}

func (g *agent) dropEntries() {
	for _, e := range g.entries {
		e.unfile()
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

// reindex updates the entries of all agents that have changed. Every search begins with it.
func (q *Queue) reindex() {
	for i, g := range q.moved {
		for _, e := range g.entries {
			if e.view >= emptyAgents {
				break
			}
			e.unfile()
			q.file(e)
		}
		for _, s := range q.freeSets {
			s.update(g.index, q.agents[g.index])
		}
		q.updateRow(g)
		g.moved, q.moved[i] = false, nil
	}
	q.moved = q.moved[:0]
}

// rankOf returns the place of g in the order of filling.
func (q *Queue) rankOf(g *agent) key {
	k := key{2*g.wanted + min(g.size.total[gpus], 1), int64(math.Float64bits(g.fill()))}
	if q.cfg.Fill != Spread {
		k[1] = -k[1]
	}
	return k
}

// fileAll is called for a job that needs no cpus. Until then the indexes leave out the agents without free cpus, which
// are most agents of a busy cluster.
func (q *Queue) fileAll() {
	q.filesAll = true
	for _, g := range q.agents {
		if g != nil {
			q.touch(g)
		}
	}
}

// file puts e into its bucket, unless no job can use what is free.
func (q *Queue) file(e *entry) {
	g := e.Item
	if e.view == askingAgents && g.asks == 0 {
		return
	}
	m := g.roomOf(e.view >= emptyAgents)
	if e.view < emptyAgents {
		e.Key = q.rankOf(g)
	}
	if e.Own == nil {
		n := len(g.size.total)
		values := make(vec, 2*n)
		e.Own, e.Least = values[:n:n], values[n:]
	}
	for r := range e.Own {
		if e.owner == q.root {
			_, open := g.usable(m, nil, r)
			e.Own[r] = -open
		} else {
			e.Own[r] = -max(m.all(r), 0)
		}
	}
	free := -e.Own[cpus]
	if slices.Min(e.Own) == 0 || free == 0 && e.view < emptyAgents && !q.filesAll {
		return
	}
	bits := 4
	if free > 16*whole {
		bits = 1
	}
	least := vector.Leading(free, bits)
	label := least<<2 | min(g.size.total[gpus], 1)<<1 | min(-e.Own[gpus], 1)
	x := e.index
	at, found := x.locate(label)
	if !found {
		if x.unused == nil {
			x.unused = new(bucket)
		}
		x.unused.label, x.unused.cpus = label, 2*least
		x.buckets, x.unused = slices.Insert(x.buckets, at, x.unused), nil
	}
	e.bucket, x.agents = x.buckets[at], x.agents+1
	e.bucket.agents.Insert(&e.Node)
}

func (x *index) locate(label int64) (int, bool) {
	return slices.BinarySearchFunc(x.buckets, label, func(s *bucket, label int64) int { return cmp.Compare(label, s.label) })
}

func (e *entry) unfile() {
	s := e.bucket
	if s == nil {
		return
	}
	s.agents.Remove(&e.Node)
	e.bucket, e.index.agents = nil, e.index.agents-1
	if s.agents.Root == nil {
		x := e.index
		at, _ := x.locate(s.label)
		x.buckets, x.unused = slices.Delete(x.buckets, at, at+1), s
	}
}

// entryWithRoom returns the entry of g in x, if it seems to have room for needs.
func (x *index) entryWithRoom(g *agent, needs vec) *tree.Node[*agent] {
	for _, e := range g.entries {
		if e.index == x && e.bucket != nil && needs.HasRoom(e.Own) {
			return &e.Node
		}
	}
	return nil
}

// each calls yield for the agents that seem to have room for needs, in any order. It stops and returns false if yield
// does. It may leave out the agents that m excludes.
func (x *index) each(m *match, needs vec, yield func(*agent) bool) bool {
	if m.isNarrow() {
		return !slices.ContainsFunc(m.agents, func(g *agent) bool { return x.entryWithRoom(g, needs) != nil && !yield(g) })
	}
	for i := 0; i < len(x.buckets) && x.buckets[i].cpus >= needs[cpus]; i++ {
		if !x.buckets[i].agents.Root.EachWithRoom(needs, yield) {
			return false
		}
	}
	return true
}

// fewInOrder is inOrder for the agents of a narrow match.
func (x *index) fewInOrder(agents []*agent, needs vec, yield func(*agent) bool) bool {
	list := x.few[:0]
	for _, g := range agents {
		if n := x.entryWithRoom(g, needs); n != nil {
			list = append(list, n)
		}
	}
	x.few = list
	for h := tree.NewHeap(list, func(n, m **tree.Node[*agent]) bool { return (*n).Before(*m) }); len(h.Items) > 0; h.Pop() {
		if !yield(h.Items[0].Item) {
			return false
		}
	}
	return true
}

// inOrder is like each, in the order of filling.
func (x *index) inOrder(m *match, needs vec, yield func(*agent) bool) bool {
	if m.isNarrow() && (len(m.agents) < 32 || 8*len(m.agents) < x.agents) { // otherwise the buckets soon yield one of them
		return x.fewInOrder(m.agents, needs, yield)
	}
	pass := needs.HasRoom
	heads := x.few[:0]
	for _, s := range x.buckets {
		if s.cpus < needs[cpus] {
			break
		}
		if n := s.agents.Root.Find(pass); n != nil {
			heads = append(heads, n)
		}
	}
	x.few = heads
	for len(heads) > 0 {
		best := 0
		for i, n := range heads[1:] {
			if n.Before(heads[best]) {
				best = i + 1
			}
		}
		if !yield(heads[best].Item) {
			return false
		}
		heads[best] = heads[best].FindAfter(pass)
		if heads[best] == nil {
			heads = without(heads, best)
		}
	}
	return true
}

// agentRow is a copy of the amounts of an active agent without reservations. On a large, full cluster, tally reads the
// rows much faster than the agents.
type agentRow struct {
	valid       bool
	free, total [knownNames]int64
}

func (q *Queue) updateRow(g *agent) {
	if q.agents[g.index] != g { // it was removed
		return
	}
	for len(q.rows) <= int(g.index) {
		q.rows = append(q.rows, agentRow{})
	}
	row := &q.rows[g.index]
	row.valid = g.active && len(g.owners) == 0
	copy(row.free[:], g.room.free)
	copy(row.total[:], g.empty.free)
}

// seemsToHold is a quick test whether a member with these needs may fit.
func (row *agentRow) seemsToHold(needs vec) bool {
	return !row.valid || vec(row.free[:]).Holds(needs[:knownNames])
}
