package quotatest

import (
	"fmt"
	"slices"
)

// A property says how a queue and its children violate it, or returns "". tolerated is the user's Tolerance, in units.
type property struct {
	name  string
	check func(d *division, q *queue, tolerated float64) string
}

// The package's overview explains the properties.
var properties = []property{
	{"capacity", checkCapacity},
	{withLimits, checkLimit},
	{withGuarantees, checkGuarantee},
	{"no waste", checkWaste},
	{"fairness", checkFairness},
	{"repeatable", checkRepeatable},
}

// A violation is what is wrong with one result.
type violation struct {
	text   string
	result result
}

// violation returns the first violation of p in an outcome, or nil.
func (p property) violation(o outcome, tolerance float64) *violation {
	for _, d := range o.divisions {
		for _, q := range d.queues {
			if text := p.check(d, q, tolerance*d.total); text != "" {
				return &violation{text, d.result}
			}
		}
	}
	return nil
}

func checkCapacity(d *division, q *queue, _ float64) string {
	given := q.childrenGot()
	if given <= q.got+d.noise {
		return ""
	}

	text := fmt.Sprintf("%s has %s, but its queues get %s", q.name, d.amount(q.got), number(given))
	if !d.isOverbooked {
		return text
	}

	promised := q.sum(func(child *queue) float64 { return child.guarantee })
	if given <= promised+d.noise {
		return ""
	}
	return fmt.Sprintf("%s, which also exceeds their guarantees of %s", text, number(promised))
}

func checkLimit(d *division, q *queue, _ float64) string {
	if q.got <= q.limit+d.noise {
		return ""
	}
	return fmt.Sprintf("%s gets %s, above its limit of %s", q.name, d.amount(q.got), number(q.limit))
}

func checkGuarantee(d *division, q *queue, _ float64) string {
	if d.isOverbooked || q.isWeightless {
		return ""
	}

	if q.isLeaf() {
		if q.got >= min(q.guarantee, q.demand)-d.noise {
			return ""
		}
		return fmt.Sprintf("%s gets %s, but wants %s and is guaranteed %s", q.name, d.amount(q.got), number(q.demand), number(q.guarantee))
	}

	withheld := q.guarantee - max(q.got, q.childrenOccupy())
	if withheld < d.unit || q.lacks == 0 {
		return ""
	}
	return fmt.Sprintf("%s gets %s, but is guaranteed %s, and %s in it wants more",
		q.name, d.amount(q.got), number(q.guarantee), q.lackingLeaf().name)
}

// checkWaste looks at the whole cluster, and at each parent within its guarantee. The cluster's check covers what a parent gets beyond that.
func checkWaste(d *division, q *queue, tolerated float64) string {
	if q.isLeaf() {
		return ""
	}

	idle := min(q.guarantee, q.got) - q.childrenOccupy()
	wasted := min(idle, q.lacks)
	if wasted < d.unit+tolerated {
		return ""
	}
	return fmt.Sprintf("%s could use more, while %s has %s idle or given beyond demand", q.lackingLeaf().name, q.name, d.amount(idle))
}

func checkFairness(d *division, q *queue, tolerated float64) string {
	rounding := float64(len(q.children)) // up to one unit in each round, and a round for each child
	margin := rounding + tolerated + d.noise

	for _, poor := range q.children {
		if poor.needsFromParent() < d.unit+tolerated {
			continue
		}

		for _, rich := range q.children {
			if isAhead(rich, poor, margin) {
				return fmt.Sprintf("%s gets %s at weight %v and could use more, while %s gets %s at weight %v",
					poor.name, d.amount(poor.got), poor.weight, rich.name, number(rich.got), rich.weight)
			}
		}
	}
	return ""
}

// isAhead reports whether rich has more for its weight than poor, even after giving margin to it. That must hold both for their whole
// amounts and for the parts above their guarantees, because weights may apply to either.
func isAhead(rich, poor *queue, margin float64) bool {
	high := rich.used - margin
	low := max(poor.got, poor.occupied) + margin
	if rich.isWeightless || high <= rich.guarantee {
		return false
	}

	isAheadInAll := high/rich.weight > low/poor.weight
	isAheadAboveGuarantees := (high-rich.guarantee)/rich.weight > (low-poor.guarantee)/poor.weight
	return isAheadInAll && isAheadAboveGuarantees
}

func checkRepeatable(d *division, q *queue, _ float64) string {
	if len(q.gotInEachCall) < 2 {
		return ""
	}

	least := slices.Min(q.gotInEachCall)
	most := slices.Max(q.gotInEachCall)
	if most-least < d.unit {
		return ""
	}
	return fmt.Sprintf("%s gets %s in one call, and %s in another", q.name, d.amount(least), number(most))
}
