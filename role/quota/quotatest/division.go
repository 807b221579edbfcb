package quotatest

import (
	"math"
	"slices"
)

// A division is one result of divide for one resource, as a tree of queues.
type division struct {
	result   result
	resource string
	queues   []*queue // parents come before their children; the first one stands for the cluster

	total        float64
	isOverbooked bool    // many schedulers then promise more than there is
	noise        float64 // the largest error that floating-point arithmetic excuses
	unit         float64 // the least amount that counts as unused, or as missing
}

// A queue has a Claim's amounts of one resource, and what follows from the result.
type queue struct {
	name                             string
	weight, demand, guarantee, limit float64
	isWeightless                     bool // it or an ancestor has the weight 0; schedulers disagree on what it should get
	children                         []*queue

	got           float64
	gotInEachCall []float64 // its amount in each distinct result

	used     float64 // the part of got that meets demand
	occupied float64 // what siblings cannot expect to get: met demand, and what may stay idle for this queue
	lacks    float64 // how much more the queue could use, within all limits at and below it; 0 if that is less than a unit
}

func newDivision(c cluster, resource string, got result, allResults []result) *division {
	total := c.total[resource]
	noise := c.noise(resource)
	root := &queue{name: "the cluster", guarantee: total, limit: total, got: total}
	d := &division{
		result:       got,
		resource:     resource,
		queues:       []*queue{root},
		total:        total,
		isOverbooked: c.isOverbooked(resource),
		noise:        noise,
		unit:         max(0.999, noise),
	}

	byName := map[string]*queue{top: root}
	for _, claim := range c.claims {
		q := byName[claim.Parent].addChild(claim, resource)
		for _, other := range allResults {
			q.gotInEachCall = append(q.gotInEachCall, other[claim.Name][resource])
		}

		byName[claim.Name] = q
		d.queues = append(d.queues, q)
	}

	for _, claim := range slices.Backward(c.claims) { // children first
		q := byName[claim.Name]
		amount, isListed := got[claim.Name][resource]
		if !isListed {
			amount = q.childrenGot()
		}

		q.got = amount
		q.measure(d)
	}
	root.measure(d)
	return d
}

func (q *queue) addChild(claim Claim, resource string) *queue {
	limit, isLimited := claim.Limit[resource]
	if !isLimited {
		limit = math.Inf(1)
	}

	child := &queue{
		name:         claim.Name,
		weight:       claim.Weight,
		demand:       claim.Demand[resource],
		guarantee:    claim.Guarantee[resource],
		limit:        limit,
		isWeightless: q.isWeightless || claim.Weight == 0,
	}
	q.children = append(q.children, child)
	return child
}

// measure sets used, occupied and lacks. The children must have theirs.
func (q *queue) measure(d *division) {
	if q.isLeaf() {
		q.used = min(q.got, q.demand)
		q.occupied = q.used
		if q.isWeightless {
			q.occupied = q.demand
		}
		q.lacks = min(q.demand, q.limit) - q.got
	} else {
		q.used = min(q.got, q.sum(func(child *queue) float64 { return child.used }))
		q.occupied = q.childrenOccupy()
		q.lacks = min(q.limit-q.occupied, q.sum(func(child *queue) float64 { return child.lacks }))
	}

	q.occupied = max(q.occupied, q.guarantee)

	mayGetNothing := d.isOverbooked || q.isWeightless
	if mayGetNothing || q.lacks < d.unit {
		q.lacks = 0
	}
}

func (q *queue) isLeaf() bool { return len(q.children) == 0 }

func (q *queue) childrenGot() float64 {
	return q.sum(func(child *queue) float64 { return child.got })
}

func (q *queue) childrenOccupy() float64 {
	return q.sum(func(child *queue) float64 { return child.occupied })
}

// sum adds up an amount of all children.
func (q *queue) sum(amount func(child *queue) float64) (sum float64) {
	for _, child := range q.children {
		sum += amount(child)
	}
	return sum
}

// needsFromParent returns what q would still lack if it put all that it got to use. The rest is waste within q, and no fault of a sibling.
func (q *queue) needsFromParent() float64 {
	if q.isLeaf() {
		return q.lacks
	}

	idle := max(q.got-q.childrenOccupy(), 0)
	return q.lacks - idle
}

// lackingLeaf returns a leaf that could use what q lacks.
func (q *queue) lackingLeaf() *queue {
	for _, child := range q.children {
		if child.lacks > 0 {
			return child.lackingLeaf()
		}
	}
	return q
}
