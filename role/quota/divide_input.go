package quota

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
)

// buildQueues checks the claims, and links them into a tree. It returns the queues at the top, and all queues with each parent before its
// children.
func buildQueues(claims map[string]Claim) (top, all []*queue, err error) {
	queues := make([]queue, 0, len(claims))
	top = make([]*queue, 0, len(claims))
	children := map[string][]*queue{}
	for name, claim := range claims { // any order: sums are integers, and names break ties
		if checkClaim(name, claim, claims) != nil {
			return nil, nil, firstClaimError(claims)
		}

		queues = append(queues, queue{Claim: claim, name: name})
		q := &queues[len(queues)-1]
		if q.Parent == "" {
			top = append(top, q)
		} else {
			children[q.Parent] = append(children[q.Parent], q)
		}
	}

	all = top                       // it has the capacity for all
	for i := 0; i < len(all); i++ { // breadth first
		q := all[i]
		q.children = children[q.name]
		all = append(all, q.children...)
	}

	if len(all) < len(claims) {
		return nil, nil, cycleError(claims, all)
	}
	return top, all, nil
}

func checkClaim(name string, c Claim, claims map[string]Claim) error {
	switch {
	case name == "":
		return errors.New("its name is empty")
	case math.IsNaN(c.Weight) || math.IsInf(c.Weight, 0):
		return fmt.Errorf("its weight %v is not finite", c.Weight)
	case c.Weight < 0:
		return fmt.Errorf("its weight %v is negative", c.Weight)
	case c.Demand < 0:
		return fmt.Errorf("its demand %d is negative; for an unlimited demand, use math.MaxInt64", c.Demand)
	case c.Guarantee < 0:
		return fmt.Errorf("its guarantee %d is negative", c.Guarantee)
	case c.Base < 0:
		return fmt.Errorf("its base %d is negative", c.Base)
	case c.limit() < 0:
		return fmt.Errorf("its limit %d is negative; for no limit, use nil", c.limit())
	case c.Parent == "":
		return nil
	}

	parent, isKnown := claims[c.Parent]
	if !isKnown {
		return fmt.Errorf("its parent %q is unknown; add a claim for it, or leave Parent empty", c.Parent)
	}
	if parent.Demand > 0 {
		return fmt.Errorf("its parent %q has a demand; set Demand only in queues without children", c.Parent)
	}
	return nil
}

// firstClaimError checks the claims by name, so that the error is deterministic. Valid input is spared this sort.
func firstClaimError(claims map[string]Claim) error {
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		if err := checkClaim(name, claims[name], claims); err != nil {
			return fmt.Errorf("%w: queue %q: %w", ErrMalformed, name, err)
		}
	}
	return nil
}

// cycleError names a queue in a cycle. The parents of any queue that is not reachable from the top lead into one.
func cycleError(claims map[string]Claim, reachable []*queue) error {
	unreachable := maps.Clone(claims)
	for _, q := range reachable {
		delete(unreachable, q.name)
	}

	name := slices.Min(slices.Collect(maps.Keys(unreachable)))
	visited := map[string]bool{}
	for !visited[name] {
		visited[name] = true
		name = claims[name].Parent
	}
	return fmt.Errorf("%w: queue %q: its parents form a cycle; leave Parent empty at the top", ErrMalformed, name)
}
