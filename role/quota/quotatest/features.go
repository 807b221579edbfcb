package quotatest

import "slices"

// The names of the features. The comment of Skip explains them.
const (
	withDemands          = "demands"
	withWeights          = "weights"
	withZeroWeights      = "zero weights"
	withGuarantees       = "guarantees"
	withOverbooking      = "overbooked"
	withLimits           = "limits"
	withZeroLimits       = "zero limits"
	withTree             = "tree"
	withSeveralResources = "several resources"
	withLargeTotals      = "large"
)

// smallTotal is the most units of a cluster that is not large. A loop that grants one unit at a time can fill that many.
const smallTotal = 1000

// A feature is something that a cluster may have, and that a function under test may not support.
type feature struct {
	name    string
	appears func(c cluster, claim Claim, resource string) bool
}

var features = []feature{
	{withDemands, func(c cluster, claim Claim, resource string) bool {
		return claim.Demand[resource] < c.total[resource] && c.isLeaf(claim.Name)
	}},
	{withWeights, func(_ cluster, claim Claim, _ string) bool { return claim.Weight != 1 }},
	{withZeroWeights, func(_ cluster, claim Claim, _ string) bool { return claim.Weight == 0 }},
	{withGuarantees, func(_ cluster, claim Claim, _ string) bool { return len(claim.Guarantee) > 0 }},
	{withOverbooking, func(c cluster, _ Claim, resource string) bool { return c.isOverbooked(resource) }},
	{withLimits, func(_ cluster, claim Claim, _ string) bool { return len(claim.Limit) > 0 }},
	{withZeroLimits, func(_ cluster, claim Claim, resource string) bool {
		limit, isLimited := claim.Limit[resource]
		return isLimited && limit == 0
	}},
	{withTree, func(_ cluster, claim Claim, _ string) bool { return claim.Parent != top }},
	{withSeveralResources, func(_ cluster, _ Claim, resource string) bool { return resource != cpu }},
	{withLargeTotals, func(c cluster, _ Claim, resource string) bool { return c.total[resource] > smallTotal }},
}

func (f feature) isIn(c cluster) bool {
	for _, resource := range c.resources() {
		for _, claim := range c.claims {
			if f.appears(c, claim, resource) {
				return true
			}
		}
	}
	return false
}

// features returns the names of the features that c has.
func (c cluster) features() []string {
	var names []string
	for _, f := range features {
		if f.isIn(c) {
			names = append(names, f.name)
		}
	}
	return names
}

// has reports whether c has any of these features.
func (c cluster) has(names ...string) bool {
	return slices.ContainsFunc(features, func(f feature) bool { return slices.Contains(names, f.name) && f.isIn(c) })
}
