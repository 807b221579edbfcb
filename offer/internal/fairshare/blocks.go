package fairshare

import (
	"math/bits"
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file finds the next agent with room, and skips full agents a block at a time. A place is an index in Cluster.Agents.

// blockSize is the number of agents in one word of an amount.Set.
const blockSize = 64

// inBlocks reports whether the blocks sum up the room for w. They ignore the rare tasks without cpus. Otherwise one such task would keep
// all full agents open, because these mostly have a rest of memory.
func (w *Wish) inBlocks() bool {
	const cpus = 0 // the number of that name
	return w.Unit.Get(cpus) > 0
}

// block sums up the room of blockSize agents. Room only shrinks, so an outdated block hides none.
type block struct {
	unreserved   summary
	withEarmarks summary // only of the agents that have earmarks
	outdated     bool
}

// summary is an upper bound for the room in a block.
type summary struct {
	open uint64     // a bit for each agent that may have room for some wish
	most amount.Vec // that one of them has of each name
}

// add includes an agent, unless its room is too small for every task.
func (s *summary) add(bit int, room, smallest *amount.Vec) {
	if room.Contains(smallest) {
		s.open |= 1 << bit
		amount.Raise(&s.most, room)
	}
}

// candidates returns those of some agents that may have room for unit.
func (s *summary) candidates(among uint64, unit *amount.Vec) uint64 {
	among &= s.open
	if among == 0 || !s.most.Contains(unit) {
		return 0
	}
	return among
}

// findPlaces sets Node.earmarked and Wish.places.
func (c *Cluster) findPlaces(clients []*Node) {
	var placeOf []int32               // made on first use
	known := map[*uint64]amount.Set{} // many wishes share one set

	for _, client := range clients {
		for kind := range client.Kinds.All() {
			client.earmarked.AddAll(c.earmarked[kind])
		}

		for _, w := range client.Wishes {
			if len(w.Only) == 0 {
				continue
			}
			if placeOf == nil {
				placeOf = c.placesByIndex()
			}

			identity := &w.Only[0]
			if known[identity] == nil {
				known[identity] = toPlaces(w.Only, placeOf)
			}
			w.places = known[identity]
		}
	}
}

// noPlace stands for an agent that is not in the cluster.
const noPlace = -1

// placesByIndex returns the place for each Agent.Index.
func (c *Cluster) placesByIndex() []int32 {
	placeOf := make([]int32, 0, len(c.Agents))
	for place := range c.Agents {
		index := int(c.Agents[place].Index)
		for len(placeOf) <= index {
			placeOf = append(placeOf, noPlace)
		}
		placeOf[index] = int32(place)
	}
	return placeOf
}

func toPlaces(indices amount.Set, placeOf []int32) amount.Set {
	places := amount.Set{}
	for index := range indices.All() {
		if int(index) < len(placeOf) && placeOf[index] != noPlace {
			places.Add(placeOf[index])
		}
	}
	return places
}

// beginSearches lets all wishes begin at the first agent. Call it whenever room has grown.
func (c *Cluster) beginSearches(clients []*Node) {
	c.smallest = c.Root.limit.Clone()
	for _, client := range clients {
		for _, w := range client.Wishes {
			w.firstFree, w.firstEarmarked = 0, 0
			if w.inBlocks() && !w.Unit.Contains(&c.smallest) {
				c.smallest = amount.Lowest(&c.smallest, &w.Unit)
			}
		}
	}

	blocks := (len(c.Agents) + blockSize - 1) / blockSize
	c.blocks = slices.Grow(c.blocks[:0], blocks)[:blocks]
	for i := range c.blocks {
		c.sumUp(i, lowBits(len(c.Agents)-i*blockSize))
	}
}

// lowBits returns a word whose first n bits are set. n may be negative, or larger than a word.
func lowBits(n int) uint64 { return 1<<max(n, 0) - 1 }

// sumUp computes block i from these of its agents.
func (c *Cluster) sumUp(i int, agents uint64) {
	b := &c.blocks[i]
	*b = block{}

	for ; agents != 0; agents &= agents - 1 {
		bit := bits.TrailingZeros64(agents)
		g := &c.Agents[i*blockSize+bit]
		b.unreserved.add(bit, &g.free, &c.smallest)
		if g.earmarks == nil {
			continue
		}

		room := g.free.Clone()
		for p := range g.earmarks {
			room.Add(&g.earmarks[p].free)
		}
		b.withEarmarks.add(bit, &room, &c.smallest)
	}
}

// scope says which agents a search looks at.
type scope uint8

const (
	allAgents scope = iota
	withOwnEarmark
)

// nextPlace returns the first place, from this one on, that has room for a task of s. It returns len(c.Agents) if there is none.
func (c *Cluster) nextPlace(s *search, from int, in scope) int {
	w := s.wish
	if !w.inBlocks() {
		return c.nextPlaceWithoutBlocks(s, from, in)
	}

	for i := from / blockSize; i < len(c.blocks); i++ {
		among := ^lowBits(from - i*blockSize)
		if w.Only != nil {
			among &= w.places.Word(i)
		}

		b := &c.blocks[i]
		var candidates uint64
		if s.client.earmarked != nil {
			candidates = b.withEarmarks.candidates(among&s.client.earmarked.Word(i), &w.Unit)
		}
		if in == allAgents {
			candidates |= b.unreserved.candidates(among, &w.Unit)
		}
		if candidates == 0 {
			continue
		}

		if place, found := c.firstWithRoom(s, i, candidates); found {
			b.outdated = true // the caller will take some of that room
			return place
		}
		if b.outdated {
			c.sumUp(i, b.unreserved.open|b.withEarmarks.open)
		}
	}
	return len(c.Agents)
}

// nextPlaceWithoutBlocks is like nextPlace, but tries each agent.
func (c *Cluster) nextPlaceWithoutBlocks(s *search, from int, in scope) int {
	for place := from; place < len(c.Agents); place++ {
		isAllowed := s.wish.Only == nil || s.wish.places.Has(int32(place))
		isInScope := in == allAgents || s.client.earmarked.Has(int32(place))

		if isAllowed && isInScope && c.Agents[place].hasRoom(s.client, &s.wish.Unit) {
			return place
		}
	}
	return len(c.Agents)
}

// firstWithRoom returns the place of the first of these agents of block i that has room for a task of s.
func (c *Cluster) firstWithRoom(s *search, i int, agents uint64) (place int, found bool) {
	for ; agents != 0; agents &= agents - 1 {
		bit := bits.TrailingZeros64(agents)
		place = i*blockSize + bit

		g := &c.Agents[place]
		if g.hasRoom(s.client, &s.wish.Unit) {
			return place, true
		}
		if !g.free.Contains(&c.smallest) {
			c.blocks[i].unreserved.open &^= 1 << bit
		}
	}
	return 0, false
}
