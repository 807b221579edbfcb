package quotatest_test

import (
	"math"
	"slices"

	"github.com/proffer-go/proffer/role/quota/quotatest"
)

type (
	claim      = quotatest.Claim
	amounts    = map[string]float64
	result     = map[string]amounts
	divideFunc = func(total amounts, claims []claim) result
)

// A scheduler divides each resource from the top of the tree down. Its zero value is correct, and so is each mix of its choices.
type scheduler struct {
	keepsGuarantees bool    // an unused guarantee stays idle
	weighsAll       bool    // weights apply to whole amounts, and not only above the guarantees
	isWhole         bool    // it hands out whole units
	leaves          float64 // it leaves this part of the cluster unused, but no guarantee

	bug bug
}

type bug int

const (
	noBug bug = iota
	lateGuarantees
	noParentGuarantees
	noWeights
	noLimits
	noGPULimits
	zeroIsUnlimited
	limitsNotPassedUp
	lostRemainder
	roundsUp
)

// A share is a queue's part of one resource, while its parent's amount is divided.
type share struct {
	claim
	least, most, amount float64
}

func (s scheduler) divide(total amounts, claims []claim) result {
	got := result{}
	for _, c := range claims {
		got[c.Name] = amounts{}
	}

	for resource, amount := range total { // resources are independent
		s.split(claims, "", resource, amount*(1-s.leaves), got)
	}
	return got
}

func (s scheduler) split(claims []claim, parent, resource string, amount float64, got result) {
	var shares []*share
	for _, c := range claims {
		if c.Parent == parent {
			most := s.wants(claims, c, resource)
			shares = append(shares, &share{claim: c, least: min(s.guarantee(claims, c, resource), most), most: most})
		}
	}

	s.fill(shares, amount)
	if s.isWhole {
		s.round(shares, amount)
	}

	for _, sh := range shares {
		if s.bug == lateGuarantees {
			sh.amount = max(sh.amount, min(sh.Guarantee[resource], sh.most))
		}

		got[sh.Name][resource] = sh.amount
		s.split(claims, sh.Name, resource, sh.amount, got)
	}
}

func (s scheduler) guarantee(claims []claim, c claim, resource string) float64 {
	isParent := slices.ContainsFunc(claims, func(child claim) bool { return child.Parent == c.Name })
	if s.bug == lateGuarantees || s.bug == noParentGuarantees && isParent {
		return 0
	}
	return c.Guarantee[resource]
}

// wants returns the most that a queue can use.
func (s scheduler) wants(claims []claim, c claim, resource string) float64 {
	below := s
	if s.bug == limitsNotPassedUp {
		below.bug = noLimits
	}

	wanted := c.Demand[resource]
	for _, child := range claims {
		if child.Parent == c.Name {
			wanted += below.wants(claims, child, resource)
		}
	}
	if s.keepsGuarantees {
		wanted = max(wanted, c.Guarantee[resource])
	}

	limit, isLimited := c.Limit[resource]
	isIgnored := s.bug == noLimits || s.bug == noGPULimits && resource == "gpu" || s.bug == zeroIsUnlimited && limit == 0
	if !isLimited || isIgnored {
		return wanted
	}
	return min(wanted, limit)
}

// fill meets the guarantees, and then raises all shares in proportion to their weights, until the amount is used up.
func (s scheduler) fill(shares []*share, amount float64) {
	sumAt := func(level float64) (sum float64) {
		for _, sh := range shares {
			sh.amount = s.amountAt(sh, level)
			sum += sh.amount
		}
		return sum
	}

	// Between two of these levels no share meets a bound, so the sum grows linearly.
	levels := []float64{0}
	for _, sh := range shares {
		if weight := s.weight(sh); weight > 0 {
			levels = append(levels, sh.least/weight, sh.most/weight, (sh.most-sh.least)/weight)
		}
	}
	slices.Sort(levels)

	low, lowSum := 0.0, sumAt(0)
	for _, high := range levels {
		if lowSum >= amount {
			return
		}

		highSum := sumAt(high)
		if highSum > amount {
			sumAt(low + (high-low)*(amount-lowSum)/(highSum-lowSum))
			return
		}
		low, lowSum = high, highSum
	}
}

func (s scheduler) amountAt(sh *share, level float64) float64 {
	byWeight := level * s.weight(sh)
	if s.weighsAll {
		return min(max(sh.least, byWeight), sh.most)
	}
	return min(sh.least+byWeight, sh.most)
}

func (s scheduler) weight(sh *share) float64 {
	if s.bug == noWeights {
		return 1
	}
	return sh.Weight
}

// round rounds down, and gives the remaining units to the first shares that had a fraction.
func (s scheduler) round(shares []*share, amount float64) {
	var fractional []*share
	for _, sh := range shares {
		whole := math.Floor(sh.amount)
		if whole < sh.amount {
			fractional = append(fractional, sh)
		}

		sh.amount = whole
		amount -= whole
	}

	for _, sh := range fractional {
		if s.bug == roundsUp || s.bug != lostRemainder && amount >= 1 {
			sh.amount++
			amount--
		}
	}
}
