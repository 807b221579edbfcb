package offer

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/resource"
)

// This file counts the tasks that have no offer yet. A client may get thousands of offers in one cycle, so each offer is counted
// once. The sums are cached in shape.offered, or without a hint in client.guessed.

// waiting returns the tasks of c that have no offer yet. It ignores the offer but, which may be nil.
func (c *client) waiting(but *offer) tasks {
	for ; c.counted < len(c.offers); c.counted++ {
		o := c.offers[c.counted]
		o.tasks = nil
		c.count(o)
	}
	return c.notCounted(but)
}

// waits returns the number of tasks of c that have no offer yet. c has a hint.
func (c *client) waits() int {
	wait := c.waiting(nil)
	return wait.sum()
}

// firstUnoffered returns the first shape with a task that has no offer, and fits into room on g; or nil.
func (c *client) firstUnoffered(g *agent, room resource.Resources) *shape {
	wait := c.waiting(nil)
	for i := range c.shapes {
		if s := &c.shapes[i]; wait[i] > 0 && room.ContainsQuantities(s.Unit) && s.allows(g) {
			return s
		}
	}
	return nil
}

// notCounted returns the tasks of c that are in no counted offer, or in the offer but.
func (c *client) notCounted(but *offer) (wait tasks) {
	for i := range c.shapes {
		wait[i] = c.shapes[i].Count - c.shapes[i].offered
		if but != nil && but.tasks != nil {
			wait[i] += but.tasks[i]
		}
	}
	return wait
}

// count finds the tasks that would start on o, which is new or has grown.
func (c *client) count(o *offer) {
	before := c.notCounted(o)
	after := before
	c.spend(&after, o.agent, o.b.Res.Quantities(), o.job)
	o.tasks = make([]int, len(c.shapes)) // a fork may share the old list
	for i := range c.shapes {
		o.tasks[i], c.shapes[i].offered = before[i]-after[i], c.shapes[i].Count-after[i]
	}
}

// resetCount empties the cache. Call it when an offer of c ends, or its shapes change.
func (c *client) resetCount() {
	c.counted = 0
	for i := range c.shapes {
		c.shapes[i].offered = 0
	}
}

// guessCount counts the tasks that the keeper guesses for a client without a hint.
type guessCount struct {
	unit   resource.Quantities
	offers int   // so many of the first offers are counted
	tasks  int64 // that fit into them
}

// guessedInOffers returns how many tasks of this size fit into the offers of c.
func (c *client) guessedInOffers(unit resource.Quantities) int {
	n := &c.guessed
	if !n.unit.Equal(unit) {
		*n = guessCount{unit: unit}
	}

	for ; n.offers < len(c.offers); n.offers++ {
		n.tasks += n.tasksIn(c.offers[n.offers].b)
	}
	return int(min(n.tasks, amount.MostUnits))
}

func (n *guessCount) tasksIn(b *amount.Bundle) int64 { return int64(unitsIn(b.Res, n.unit)) }

// recount updates the caches after o has grown.
func (c *client) recount(o *offer, before *amount.Bundle) {
	if int(o.place) < c.counted {
		c.count(o)
	}
	if n := &c.guessed; int(o.place) < n.offers {
		n.tasks += n.tasksIn(o.b) - n.tasksIn(before)
	}
}

// uncountGuessed is called before o leaves the offers of c.
func (c *client) uncountGuessed(o *offer) {
	n := &c.guessed
	if int(o.place) >= n.offers {
		return
	}

	c.guessedInOffers(n.unit) // the last offer takes the place of o, so it must be counted, too
	n.tasks -= n.tasksIn(o.b)
	n.offers--
}

// checkGuessCount compares the cache with the offers.
func (c *client) checkGuessCount() error {
	n := &c.guessed

	var tasks int64
	for _, o := range c.offers[:n.offers] {
		tasks += n.tasksIn(o.b)
	}

	if tasks != n.tasks {
		return fmt.Errorf("%d guessed tasks fit into the offers of framework %q, but %d are counted", tasks, c.framework.id, n.tasks)
	}
	return nil
}
