package quotatest

import (
	"maps"
	"math"
	"slices"
)

// cpu is the only resource of a cluster without several resources.
const cpu = "cpu"

// allResources fixes the order of the resources, so that no report depends on the order of a map.
var allResources = []string{cpu, "memory", "gpu"}

// top is the parent of the queues that have none.
const top = ""

// A cluster is the arguments of one call of divide.
type cluster struct {
	total  amounts
	claims []Claim
}

func (c cluster) clone() cluster {
	claims := slices.Clone(c.claims)
	for i := range claims {
		claim := &claims[i]
		claim.Demand = maps.Clone(claim.Demand)
		claim.Guarantee = maps.Clone(claim.Guarantee)
		claim.Limit = maps.Clone(claim.Limit)
	}
	return cluster{maps.Clone(c.total), claims}
}

func (c cluster) resources() []string {
	var present []string
	for _, resource := range allResources {
		if _, ok := c.total[resource]; ok {
			present = append(present, resource)
		}
	}
	return present
}

func (c cluster) isLeaf(name string) bool {
	return !slices.ContainsFunc(c.claims, func(child Claim) bool { return child.Parent == name })
}

// guaranteedBelow returns the sum of the guarantees of a parent's children.
func (c cluster) guaranteedBelow(parent, resource string) (sum float64) {
	for _, child := range c.claims {
		if child.Parent == parent {
			sum += child.Guarantee[resource]
		}
	}
	return sum
}

func (c cluster) isOverbooked(resource string) bool {
	return c.guaranteedBelow(top, resource) > c.total[resource]
}

// noise returns the largest error that floating-point arithmetic excuses.
func (c cluster) noise(resource string) float64 {
	size := max(c.total[resource], c.guaranteedBelow(top, resource))
	return 1e-6 + size/1e12
}

// isValid reports whether the guarantees and limits are as the comments of Claim promise.
func (c cluster) isValid() bool {
	for _, resource := range c.resources() {
		ceiling := map[string]float64{top: math.Inf(1)} // the tightest limit of each queue and its ancestors
		for _, claim := range c.claims {
			limit, isLimited := claim.Limit[resource]
			if !isLimited {
				limit = ceiling[claim.Parent]
			}
			ceiling[claim.Name] = limit

			ascending := []float64{c.guaranteedBelow(claim.Name, resource), claim.Guarantee[resource], limit, ceiling[claim.Parent]}
			if !slices.IsSorted(ascending) {
				return false
			}
		}
	}
	return len(c.claims) > 0
}

// setOrDelete leaves an amount of 0 out of the map.
func setOrDelete(a amounts, resource string, amount float64) {
	if amount == 0 {
		delete(a, resource)
		return
	}
	a[resource] = amount
}
