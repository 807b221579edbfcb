package master

import "maps"

// checkWorkers compares the census of the standings with a plain recount of all agents.
func (c *checker) checkWorkers() error {
	census := c.standings.census
	plain := workerCounts{functions: c.functions}
	clear(plain.functions)

	disconnected := 0
	for _, e := range c.agentList {
		a := e.Value
		plain.add(worker{where: agentRegistered, hasLink: a.link != nil, attributes: a.info.Attributes}, 1)
		disconnected += countIf(a.link == nil)

		if a.link == nil && !census.disconnected[e.Key] {
			return corrupt("workers: agent %s is not counted as disconnected", e.Key)
		}
	}

	for _, a := range c.recovered { // any order: these are sums
		plain.add(worker{where: agentRecovered, attributes: a.Info.Attributes}, 1)
	}

	known := len(c.agents) + len(c.recovered)
	for _, a := range c.unreachable.all {
		plain.add(worker{where: agentUnreachable, attributes: a.attributes}, 1)
		known += countIf(a.attributes.Len() > 0)
	}

	switch {
	case !census.equal(&plain):
		return corrupt("workers: counted %+v, recomputed %+v", census.workerCounts, plain)
	case len(census.disconnected) != disconnected:
		return corrupt("workers: counted %d disconnected agents, recomputed %d", len(census.disconnected), disconnected)
	case len(census.counted) != known:
		return corrupt("workers: %d agents are counted, but the books have %d", len(census.counted), known)
	}
	return nil
}

func (c *workerCounts) equal(d *workerCounts) bool {
	sameAgents := c.connected == d.connected && c.withList == d.withList && c.withoutList == d.withoutList
	return sameAgents && maps.Equal(c.functions, d.functions)
}
