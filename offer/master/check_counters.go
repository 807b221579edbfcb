package master

import "github.com/proffer-go/proffer/offer"

// recountAgent adds an agent to the sums that checkCounters compares. The resources come from the allocator.
func (c *checker) recountAgent(a *agent, books offer.AgentReport) {
	c.recount.agents.add(a.counts(books), 1)
	c.recount.total.add(a.info.ID, books.Total, 1)
	c.recount.used.add(a.info.ID, books.Allocated, 1)
	c.recount.offered.add(a.info.ID, books.Offered, 1)
	for i := range c.heldTasks {
		c.recount.tasks[c.heldTasks[i].Value.State]++
	}
}

// checkCounters compares the counters for metrics with the books.
func (c *checker) checkCounters() error {
	is, want := c.counters, &c.recount
	for _, f := range c.frameworkList {
		for _, t := range f.Value.unreachable.all {
			want.tasks[t.State]++
		}
	}
	differ := func(a, b *amounts) bool { return a.all != b.all || a.revocable != b.revocable }
	if is.agents != want.agents || is.tasks != want.tasks || differ(&is.total, &want.total) || differ(&is.used, &want.used) ||
		differ(&is.offered, &want.offered) {
		return corrupt("metrics: counted %+v, recomputed %+v", is, *want)
	}
	return nil
}
