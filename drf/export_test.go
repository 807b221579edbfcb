package drf

import "fmt"

// Slots is the room taken by nodes and levels, in use or free.
func (s *Sorter) Slots() [2]int { return [2]int{len(s.nodes), len(s.levels)} }

// Slots is the room taken by nodes, levels, client numbers and resource names, in use or free.
func (s *Shares) Slots() [5]int {
	tree := s.sorter.Slots()
	return [5]int{tree[0], tree[1], s.sorter.Len() + len(s.removed), len(s.names.list), len(s.names.index)}
}

// Dump prints all that s stores.
func (s *Shares) Dump() string {
	text := fmt.Sprintln(s.Slots(), s.names.list, s.sorter.weights, s.sorter.clock)
	for _, n := range s.sorter.nodes {
		text += fmt.Sprintln(n.path, n.held.View(), n.served)
	}
	return text
}

// TotalHeld returns the sum of all clients' holdings, as a copy.
func (s *Sorter) TotalHeld() Vec { return s.nodes[0].held.Vec() }
