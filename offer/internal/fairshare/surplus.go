package fairshare

import (
	"sort"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file keeps guarantees on the agents that they depend on. A task there needs Agent.Surplus for the part of its unreserved
// resources that no guarantee of its own covers.

// withinSurplus returns for how many of n further tasks the surplus of g suffices.
func (s *search) withinSurplus(g *Agent, n int) int {
	if g.Surplus == nil || n == 0 {
		return n
	}
	if g.Surplus == s.usedUp && g.earmarks == nil { // a large guarantee leaves many agents empty, and each wish passes them all
		return 0
	}

	exceeds := func(tasks int) bool { return !g.Surplus.Contains(new(s.surplusFor(g, tasks+1))) }
	most := sort.Search(n, exceeds)
	if most < n {
		s.usedUp = g.Surplus
		s.wish.Limit = s.client.cluster.Root
	}
	return most
}

// takeSurplus subtracts the need of further tasks from the surplus of g, and returns that amount.
func (s *search) takeSurplus(g *Agent, tasks int) (need amount.Vec) {
	if g.Surplus != nil {
		need = s.surplusFor(g, tasks)
		g.Surplus.Sub(&need)
	}
	return need
}

// returnSurplus undoes takeSurplus for the parts of a job that has not found enough room.
func (s *search) returnSurplus() {
	for _, p := range s.parts {
		if p.agent.Surplus != nil {
			p.agent.Surplus.Add(&p.surplus)
		}
	}
}

// surplusFor returns how much of the surplus of g so many further tasks need.
func (s *search) surplusFor(g *Agent, tasks int) amount.Vec {
	earmarked := g.earmarked(s.client)
	unreserved := amount.Less(new(amount.Scaled(&s.wish.Unit, tasks)), &earmarked)
	unreserved.Add(&s.taken)

	need := s.client.beyondGuarantees(&unreserved)
	need.Sub(new(s.client.beyondGuarantees(&s.taken)))
	return need
}

// beyondGuarantees returns the part of more that no unmet guarantee over n covers.
func (n *Node) beyondGuarantees(more *amount.Vec) (beyond amount.Vec) {
	for i := range amount.Width(more) {
		q := more.Get(i)
		for x := n.quota; x != nil && q > 0; x = x.quotaAbove() {
			q = x.beyondGuarantee(i, q)
		}
		beyond.Set(i, q)
	}
	return beyond
}
