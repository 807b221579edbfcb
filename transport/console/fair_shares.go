package console

import (
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// everything is the share of the whole cluster.
const everything = 1.0

// A claim competes with its siblings for the share of their parent.
type claim struct {
	weight    float64
	demand    float64 // what it holds and asks for, within its limit; 0: it is idle
	guarantee float64
	limit     float64
}

// shareOut divides the fair share of n among the roles below it.
func (n *roleNode) shareOut(total amounts) {
	if len(n.children) == 0 {
		return
	}

	shares := divide(n.fair, n.claims(total))
	for i, child := range n.children {
		child.fair = shares[i]
		child.shareOut(total)
	}
}

// claims returns a claim for each child of n, and a last one for the frameworks of n itself.
func (n *roleNode) claims(total amounts) (claims []claim) {
	own := n.Allocated
	for _, child := range n.children {
		own = own.Sub(child.Allocated)
		claims = append(claims, child.claim(total))
	}

	return append(claims, claim{weight: role.DefaultWeight, demand: dominant(own, total) + n.asksFor, limit: everything})
}

func (n *roleNode) claim(total amounts) claim {
	c := claim{weight: n.Weight, guarantee: dominant(n.Guarantee, total), limit: shareAtLimit(n.Limit, n.Allocated, total)}
	for _, part := range n.claims(total) {
		c.demand = min(c.demand+part.demand, c.limit)
	}
	return c
}

// shareAtLimit returns the share at which a role meets a limit, if its tasks stay like those that it has.
func shareAtLimit(limits resource.Limits, held resource.Quantities, total amounts) float64 {
	share := everything
	for name, limit := range limits.All() {
		everyTaskNeedsIt := name == "cpus" || name == "mem"

		if used := held.Get(name); used > 0 {
			share = min(share, dominant(held, total)*limit.Float()/used.Float())
		} else if everyTaskNeedsIt && total[name] > 0 {
			share = min(share, limit.Float()/total[name].Float())
		}
	}
	return share
}

// divide shares whole by weight, within guarantees and limits. While some demand is not met, no claim gets more than its demand.
func divide(whole float64, claims []claim) []float64 {
	demand := 0.0
	enough := 0.0 // a share for each unit of weight that satisfies every claim
	for _, c := range claims {
		demand += c.demand
		enough = max(enough, everything/c.weight)
	}
	scarce := demand > whole

	const halvings = 64
	shares := make([]float64, len(claims))
	tooLittle := 0.0
	for range halvings {
		level := (tooLittle + enough) / 2
		sum := 0.0
		for i, c := range claims {
			shares[i] = c.shareAt(level, scarce)
			sum += shares[i]
		}

		if sum < whole {
			tooLittle = level
		} else {
			enough = level
		}
	}
	return shares
}

// shareAt returns the share of c if each unit of weight gets level.
func (c claim) shareAt(level float64, scarce bool) float64 {
	share := max(level*c.weight, min(c.guarantee, c.demand))
	if scarce || c.demand == 0 {
		return min(share, c.demand)
	}
	return min(max(share, c.demand), c.limit)
}
