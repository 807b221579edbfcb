package drf

import (
	"maps"
	"slices"
)

// An owner marks the nodes that one Sorter may write to. It has a size so that each has an address of its own.
type owner struct{ _ byte }

// Clone returns an independent copy, whose dynamic type is *Sorter. The copy shares memory with s until either changes (copy-on-write), so
// it costs only one small allocation for each path that has descendants.
//
// Several goroutines may read a clone at once if none changes it. This does not hold with [NewRandom] or [WithLateWeightLost], because
// there Ascend modifies the Sorter.
func (s *Sorter) Clone() Orderer {
	s.refresh()
	c := *s
	s.owner, c.owner = new(owner), new(owner)
	s.sharedNodes, c.sharedNodes = true, true
	s.sharedTables, c.sharedTables = true, true
	c.levels = slices.Clone(s.levels)
	for i := range c.levels {
		c.levels[i].tree = s.levels[i].tree.Clone()
		c.levels[i].late = nil
	}
	c.freeLevels = slices.Clone(s.freeLevels)
	c.pool = s.pool.clone()
	c.scratch = scratch{}
	if s.lottery != nil {
		c.lottery = &lottery{seed: s.lottery.seed, run: s.lottery.run, agent: s.lottery.agent, stale: true}
	}
	return &c
}

// refresh brings all keys up to date, so that the next Ascend only reads.
func (s *Sorter) refresh() {
	if s.lottery != nil {
		return
	}
	s.settle(0)
	for at := range s.levels {
		if s.levels[at].epoch != s.epoch {
			s.rekey(int32(at))
		}
		s.catchUp(int32(at))
	}
}

// own makes the tables of this Sorter its own before clients come, go or get weights.
func (s *Sorter) own() {
	if !s.sharedTables {
		return
	}
	s.sharedTables = false
	s.free = slices.Clone(s.free)
	s.clients = maps.Clone(s.clients)
	s.paths = maps.Clone(s.paths)
	s.weights = maps.Clone(s.weights)
}

// ownNodes makes the list of nodes, but not the nodes, this Sorter's own.
func (s *Sorter) ownNodes() {
	if s.sharedNodes {
		s.sharedNodes = false
		s.nodes = slices.Clone(s.nodes)
	}
}

// mut returns a node to write to: itself, or a copy that takes its place if a clone may be reading it.
// After a Clone, do not use a node that mut returned before it.
func (s *Sorter) mut(id int32) *node {
	n := s.nodes[id]
	if n.owner == s.owner {
		return n
	}
	s.ownNodes()
	c := *n
	c.owner = s.owner
	c.kids = slices.Clone(n.kids)
	c.held = n.held.Clone()
	s.nodes[id] = &c
	if c.listed {
		s.above(&c).tree.ReplaceOrInsert(&c)
	}
	return &c
}
