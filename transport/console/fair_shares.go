package console

import (
	"iter"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// everything is the share of the whole cluster.
const everything = 1.0

// A part of the cluster has a fraction of each resource, in the order of supply.names.
type part []float64

// share returns the dominant share of p.
func (p part) share() (largest float64) {
	for _, fraction := range p {
		largest = max(largest, fraction)
	}
	return largest
}

// add adds other, so many times.
func (p part) add(other part, times float64) {
	for i := range p {
		p[i] += other[i] * times
	}
}

// supply is what the roles share.
type supply struct {
	total  amounts
	usable amounts // total, without what stays idle on agents that take no tasks
	names  []string
}

func newSupply(total, usable amounts) supply {
	return supply{total: total, usable: usable, names: slices.Sorted(maps.Keys(total))}
}

func (s supply) nothing() part { return make(part, len(s.names)) }

func (s supply) partOf(some iter.Seq2[string, resource.Scalar]) part {
	p := s.nothing()
	for name, amount := range some {
		if i, exists := slices.BinarySearch(s.names, name); exists {
			p[i] = amount.Float() / s.total[name].Float()
		}
	}
	return p
}

// A claim competes with its siblings for the part of their parent. It grows in the proportions of its demand.
type claim struct {
	weight float64
	demand part    // what it holds and asks for, within its limit
	kept   part    // by its reservations and its guarantee, whether it uses them or not
	most   float64 // the share at which it meets its limit
}

// shareOut divides the fair part of n among the roles below it.
func (n *roleNode) shareOut(s supply) {
	if len(n.children) == 0 {
		return
	}

	parts := divide(n.fair, n.claims(s))
	for i, child := range n.children {
		child.fair = parts[i]
		child.shareOut(s)
	}
}

// claims returns a claim for each child of n, and a last one for the frameworks of n itself. Borrowers have no share.
func (n *roleNode) claims(s supply) (claims []claim) {
	held := n.Allocated.Sub(n.Borrowed)
	for _, child := range n.children {
		held = held.Sub(child.Allocated.Sub(child.Borrowed))
		claims = append(claims, child.claim(s))
	}

	own := claim{weight: role.DefaultWeight, demand: s.partOf(held.All()), kept: s.nothing(), most: everything}
	if n.takesAll {
		own.askForAll(s)
	}
	for _, tasks := range n.asksFor {
		own.demand.add(s.partOf(tasks.Unit.All()), float64(tasks.Count))
	}

	own.trim()
	return append(claims, own)
}

func (n *roleNode) claim(s supply) claim {
	c := claim{weight: n.Weight, demand: s.nothing(), kept: s.nothing(), most: everything}
	for _, below := range n.claims(s) {
		c.demand.add(below.demand, 1)
	}

	share := c.demand.share()
	guarantee, reserved := s.partOf(n.Guarantee.All()), s.partOf(n.Reserved.All())
	for i, name := range s.names {
		c.kept[i] = max(guarantee[i], reserved[i])

		if limit, isLimited := n.Limit.Get(name); isLimited && c.demand[i] > 0 {
			allowed := max(limit.Float()/s.total[name].Float(), reserved[i])
			c.most = min(c.most, share*allowed/c.demand[i])
		}
	}

	c.trim()
	return c
}

// askForAll stands for a framework without a hint. Its further tasks are taken to be like those that run.
func (c *claim) askForAll(s supply) {
	if share := c.demand.share(); share > 0 {
		c.demand.add(c.demand, everything/share)
		return
	}

	for i, name := range s.names {
		if name == "cpus" || name == "mem" {
			c.demand[i] = everything
		}
	}
}

// trim cuts the demand down to the limit.
func (c *claim) trim() {
	share := c.demand.share()
	if share <= c.most {
		return
	}

	for i := range c.demand {
		c.demand[i] *= c.most / share
	}
}

// slack absorbs the errors of rounding in sums of fractions.
const slack = 1e-11

// A division shares a whole by weighted dominant resource fairness. All claims grow together, and each stops when a resource that it
// needs is used up. While some demand is not met, no claim gets more than its demand.
type division struct {
	whole  part
	claims []claim
	scarce bool

	parts   []part
	growing []int // indexes of claims
	taken   part  // the sum of parts
}

func divide(whole part, claims []claim) []part {
	d := division{whole: whole, claims: claims, taken: make(part, len(whole))}
	d.cutKept()

	enough := 0.0 // a level that satisfies every claim
	for i, c := range claims {
		d.parts = append(d.parts, make(part, len(whole)))
		d.growing = append(d.growing, i)
		enough = max(enough, everything/c.weight)
	}

	d.scarce = true
	d.scarce = !d.fitsAt(enough)

	for range whole { // each round uses up a resource
		d.grow(enough)
		d.growing = slices.DeleteFunc(d.growing, d.isStopped)
	}
	return d.parts
}

// cutKept shrinks all reservations and guarantees alike, if together they exceed the whole.
func (d *division) cutKept() {
	sum := make(part, len(d.whole))
	for _, c := range d.claims {
		sum.add(c.kept, 1)
	}

	for r := range sum {
		if sum[r] <= d.whole[r] {
			continue
		}
		for _, c := range d.claims {
			c.kept[r] *= d.whole[r] / sum[r]
		}
	}
}

// grow raises the growing claims to the highest level that fits, up to enough.
func (d *division) grow(enough float64) {
	if d.fitsAt(enough) {
		return
	}

	const halvings = 64
	fits := 0.0
	for range halvings {
		if level := (fits + enough) / 2; d.fitsAt(level) {
			fits = level
		} else {
			enough = level
		}
	}
	d.fitsAt(fits)
}

// fitsAt gives each growing claim a share of level for each unit of its weight, and reports whether all parts fit into the whole.
func (d *division) fitsAt(level float64) bool {
	for _, i := range d.growing {
		d.claims[i].fill(d.parts[i], level, d.scarce)
	}

	clear(d.taken)
	for _, p := range d.parts {
		d.taken.add(p, 1)
	}

	for r := range d.whole {
		if d.taken[r] > d.whole[r]+slack {
			return false
		}
	}
	return true
}

// isStopped reports whether a claim needs more of a resource that is used up.
func (d *division) isStopped(i int) bool {
	c := d.claims[i]
	for r := range d.whole {
		if d.taken[r] >= d.whole[r] && c.demand[r] > 0 && d.parts[i][r] > c.kept[r] {
			return true
		}
	}
	return false
}

// fill sets p to the part of c at a level.
func (c claim) fill(p part, level float64, scarce bool) {
	times := 0.0 // of its demand
	if demand := c.demand.share(); demand > 0 {
		dominant := slices.Index(c.demand, demand)
		share := max(level*c.weight, min(c.kept[dominant], demand))

		if scarce {
			times = min(share/demand, 1)
		} else {
			times = max(min(share, c.most)/demand, 1)
		}
	}

	for r := range p {
		p[r] = max(c.demand[r]*times, c.kept[r])
	}
}
