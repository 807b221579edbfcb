package offer

// This file counts the hinted tasks that have no offer yet. A client may get thousands of offers in one cycle, so each offer is counted
// once, and the sums are cached in shape.offered.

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
