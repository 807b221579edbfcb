package offer

import (
	"slices"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file is a shortcut; see skip.go. A client without a hint can get nothing of a fully kept agent. But if quota cuts that look, its
// role begins to wait for quota, and so sees unchanged agents earlier. So it looks at kept room only where more is free than its ration.
//
// Gain, while 1,000 teams without hints fill 10,000 agents: the longest cycle takes 0.4 s instead of 2.6 s.

// rationWatch has the filed clients whose role does not wait for quota yet.
//
// Computing each ration for each agent would cost as much as the looks. But a grant takes no more off any ration than off the free room of
// the cluster. So the free room beyond a ration does not grow during a list, and an old value of it gives a lower bound of the ration.
// Only new room that is kept below a limit breaks that bound, and it requests a cycle over all agents.
type rationWatch struct {
	clients amount.Set
	beyond  []amount.Vec // by client: at most so much of the cluster's free room is beyond its ration
}

// watchRation lets c, which is filed under its minimum, look at the kept room that quota would cut.
func (cy *cycle) watchRation(c *client) {
	x := &cy.bySize
	if cy.stage != fairShare || cy.a.quota.HasPools() { // then quota may cut an agent that is smaller than the ration
		x.seesKept.Add(c.index)
		return
	}

	w := &x.rations
	if size := int(c.index) + 1; size > len(w.beyond) {
		w.beyond = slices.Grow(w.beyond, size-len(w.beyond))[:size]
	}

	w.clients.Add(c.index)
	w.beyond[c.index] = cy.a.quota.Free.Clone() // its ration is not known yet
}

// addCutByQuota adds the watched clients to a set whose ration is less than the free room of g.
func (cy *cycle) addCutByQuota(g *agent, cut *amount.Set) {
	w, free := &cy.bySize.rations, &cy.a.quota.Free
	elsewhere := amount.Less(free, &g.free.Unres)

	for i := range w.clients.All() {
		if elsewhere.Contains(&w.beyond[i]) {
			continue
		}

		cy.effort.Rations++
		ration := cy.rationOf(cy.a.clients.list[i], nil)
		w.beyond[i] = amount.Less(free, &ration)
		if !ration.Contains(&g.free.Unres) {
			cut.Add(i)
		}
	}
}
