package queue

import (
	"fmt"
	"slices"
)

// size is shared by agents with equal resources.
type size struct {
	text   string
	total  vec // reserved and unreserved
	agents int
	at     int // index in cluster.sizes
}

// setSize records that g has this total; nil: the agent is gone.
func (q *Queue) setSize(g *agent, total vec) {
	if old := g.size; old != nil {
		q.total.AddTimes(old.total, -1)
		old.agents--
		if old.agents == 0 {
			q.sizes[len(q.sizes)-1].at = old.at
			q.sizes = without(q.sizes, old.at)
			q.sizesVersion++
			delete(q.sizeOf, old.text)
		}
	}
	if total != nil {
		text := fmt.Sprint(total)
		g.size = q.sizeOf[text]
		if g.size == nil {
			g.size = &size{text: text, total: total, at: len(q.sizes)}
			q.sizeOf[text], q.sizes = g.size, append(q.sizes, g.size)
			q.sizesVersion++
		}
		g.size.agents++
		q.total.AddTimes(total, 1)
	}
	if q.cfg.Share != nil {
		q.totals = q.names.Quantities(q.total)
	}
	q.allSharesChanged()
}

// sizeSet caches which sizes are large enough for some needs.
type sizeSet struct {
	sizes   set
	version uint64
}

// sizesFor returns the sizes that may be large enough for a job of c. It also updates c.smallest.
func (q *Queue) sizesFor(c *class) set {
	if s := &c.sizes; s.version != q.sizesVersion {
		s.version, c.smallest = q.sizesVersion, slices.Repeat(vec{huge}, len(c.floor))
		clear(s.sizes)
		for i, size := range q.sizes {
			if size.total.Holds(c.floor) {
				s.sizes.Add(int32(i))
				for r, least := range c.smallest {
					c.smallest[r] = min(least, size.total.At(r))
				}
			}
		}
	}
	return c.sizes.sizes
}

// sizesOf returns the sizes that are large enough for the job of c.
func (k *keeper) sizesOf(c *claim) set {
	if s := &c.sizes; s.version != k.q.sizesVersion {
		s.version, s.sizes = k.q.sizesVersion, k.q.sizesFor(c.job.class)
		if needs := c.job.needs(); !c.job.class.smallest.Holds(needs) {
			s.sizes = slices.Clone(s.sizes)
			for i := range s.sizes.All() {
				if !k.q.sizes[i].total.Holds(needs) {
					s.sizes.Drop(i)
				}
			}
		}
	}
	return c.sizes.sizes
}
