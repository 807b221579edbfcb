package batch

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// peers has the unlisted shapes that one sample stands for. Their jobs may be tied to other agents than the sample's. The hint
// must allow these agents, too, or a rival gets all their room.
type peers struct {
	shapes []*shape        // the sample first
	wide   *offer.Shape    // it covers all of them; nil: they use the same agents
	warm   []offer.AgentID // for any of them, sorted; nil: they have the same executor
}

// mostPeers limits the work for one sample.
const mostPeers = 256

// peersOf returns the peers of the sample at an index of part.
func (l *line) peersOf(part []*shape, at int) *peers {
	sample := part[at]
	p := &peers{shapes: []*shape{sample}}

	// A much larger job might fit nowhere, and then the hint would ask in vain for all.
	mayDouble := func(name string, _ resource.Scalar) bool { return name == "mem" || name == "disk" }
	most := sample.hinted.Unit.Add(sample.hinted.Unit.Filter(mayDouble))
	for i := 1; i < min(len(part), mostPeers); i++ {
		sh := part[(at+i)%len(part)]
		if sh.like.Count == sample.like.Count && most.Contains(sh.hinted.Unit) && !sh.needsOnlyVolumes() {
			p.shapes = append(p.shapes, sh)
		}
	}

	p.warm = l.warmForAny(p.shapes)
	if slices.ContainsFunc(p.shapes, sample.hasOtherAgents) && !slices.ContainsFunc(p.shapes, (*shape).mayBeSpread) {
		p.wide = cover(p.shapes)
	}
	return p
}

func (sh *shape) hasOtherAgents(other *shape) bool {
	x, y := &sh.hinted, &other.hinted
	return !slices.Equal(x.Hosts, y.Hosts) || !slices.Equal(x.Volumes, y.Volumes) || !sameGroups(x.Constraints, y.Constraints)
}

// mayBeSpread reports whether sh has gangs that a hint cannot describe as one large task. With the agents of its peers, the master would
// offer room to members that cannot start together.
func (sh *shape) mayBeSpread() bool {
	isHostname := func(c offer.Constraint) bool { return c.By == offer.ByHostname && c.Is == offer.Equals }
	groups := sh.hinted.Constraints
	hasOneAgent := len(sh.hinted.Hosts) == 1 || len(groups) == 1 && slices.ContainsFunc(groups[0].Attributes, isHostname)

	return sh.like.Count > 1 && (!hasOneAgent || sh.like.hasSizedExecutor())
}

// warmForAny returns peers.warm.
func (l *line) warmForAny(shapes []*shape) (hosts []offer.AgentID) {
	seen := map[msg.ExecutorID]bool{}
	for _, sh := range shapes {
		if j, _ := sh.jobs.Min(); j.hasSizedExecutor() && !seen[j.executorID()] {
			seen[j.executorID()] = true
			hosts = append(hosts, l.warmHosts(sh)...)
		}
	}

	if len(seen) < 2 {
		return nil
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// cover returns a shape whose one task has room for a job of each of these shapes, and allows all their agents. It may allow more.
func cover(shapes []*shape) *offer.Shape {
	first := &shapes[0].hinted
	wide := &offer.Shape{Service: first.Service, Ports: first.Ports}
	for _, sh := range shapes {
		wide.Unit = larger(wide.Unit, amount.Times(sh.hinted.Unit, sh.like.Count))
	}

	wide.Hosts = allHosts(shapes)
	wide.Constraints = allGroups(shapes)
	return wide
}

// allHosts returns the hosts of all shapes, or nil if one has no list.
func allHosts(shapes []*shape) (hosts []offer.AgentID) {
	for _, sh := range shapes {
		if len(sh.hinted.Hosts) == 0 {
			return nil
		}
		hosts = append(hosts, sh.hinted.Hosts...)
	}

	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// allGroups returns the constraints of all shapes as alternatives. It returns nil if a shape has no constraints, or a master would refuse so many.
func allGroups(shapes []*shape) (groups []offer.ConstraintGroup) {
	seen := map[string]bool{}
	for _, sh := range shapes {
		if len(sh.hinted.Constraints) == 0 || len(groups) > mostPeers {
			return nil
		}

		if text := fmt.Sprint(sh.hinted.Constraints); !seen[text] {
			seen[text] = true
			groups = append(groups, sh.hinted.Constraints...)
		}
	}

	if !areValid(groups) {
		return nil
	}
	return groups
}
