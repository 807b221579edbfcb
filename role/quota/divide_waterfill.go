package quota

import (
	"math"
	"math/bits"
	"slices"
	"strings"
)

// waterFill gives all that is available to siblings, which need more than that to reach their targets. It finds the one water level at
// which each share is level × weight, or else the nearest of its bounds.
//
// The method is known as variable fixing: divide in proportion to the weights, fix the shares that are sure to end at a bound, and repeat
// with the others. It computes in integers, because floats would lose units, and round differently where a CPU has fused multiply-add.
//
// A few rounds are usual. Weights that span the whole range of float64 can take some hundreds.
func waterFill(siblings []*queue, available int64, goalOf func(*queue) goal) {
	p := pool{amount: available, shares: make([]share, 0, len(siblings))}
	for _, q := range siblings {
		if g := goalOf(q); q.amount < g.target {
			p.add(q, g)
		}
	}

	for {
		p.divideByWeight()
		if !p.fixAtBounds() {
			break
		}
	}
	p.roundByLargestRemainder()
}

// A pool has the shares that are not yet fixed.
type pool struct {
	shares      []share
	amount      int64  // the sum of the shares, including what their queues have from earlier steps
	totalWeight uint64 // the sum of their scaled weights
}

// A share is the part of a queue's amount that its weight applies to.
type share struct {
	queue        *queue
	weight       float64
	lower, upper int64 // its bounds: what it has from earlier steps, and what it has at the target

	// Without the bounds, the share would be units + remainder / totalWeight.
	scaledWeight uint64
	units        int64
	remainder    uint64
}

func (s *share) isBelowBounds() bool { return s.units < s.lower }
func (s *share) isFull() bool        { return s.units >= s.upper }

func (p *pool) add(q *queue, g goal) {
	s := share{queue: q, weight: g.weight, lower: q.amount - g.exempt, upper: g.target - g.exempt}
	p.shares = append(p.shares, s)
	p.amount += s.lower
}

// divideByWeight divides the pool as if there were no bounds.
func (p *pool) divideByWeight() {
	p.scaleWeights()
	for i := range p.shares {
		s := &p.shares[i]
		s.units, s.remainder = mulDiv(p.amount, s.scaledWeight, p.totalWeight)
	}
}

// scaleWeights turns the weights into integers whose sum just fits in 64 bits. The factor is a power of two, which keeps their ratios.
// A tiny weight becomes 0, but counts again as soon as the heavy shares have left the pool.
func (p *pool) scaleWeights() {
	var heaviest float64
	for i := range p.shares {
		heaviest = max(heaviest, p.shares[i].weight)
	}

	// Weights of 32 bits cannot overflow the sum, and show how many bits are to spare.
	exponent := 31 - math.Ilogb(heaviest)
	p.scaleWeightsBy(exponent)
	roundedUp := p.totalWeight + uint64(len(p.shares))

	p.scaleWeightsBy(exponent + bits.LeadingZeros64(roundedUp))
}

func (p *pool) scaleWeightsBy(exponent int) {
	p.totalWeight = 0
	for i := range p.shares {
		s := &p.shares[i]
		s.scaledWeight = uint64(math.Ldexp(s.weight, exponent))
		p.totalWeight += s.scaledWeight
	}
}

// fixAtBounds settles and removes the shares that are sure to end at a bound, and reports whether there were any. If the level must rise,
// full shares stay full. Otherwise, those below their bounds stay below them.
func (p *pool) fixAtBounds() bool {
	mustRise := p.levelMustRise()

	before := p.shares
	p.shares = p.shares[:0]
	for i := range before {
		switch s := &before[i]; {
		case mustRise && s.isFull():
			p.settle(s, s.upper)
		case !mustRise && s.isBelowBounds():
			p.settle(s, s.lower)
		default:
			p.shares = append(p.shares, *s)
		}
	}
	return len(p.shares) < len(before)
}

// levelMustRise reports whether a part of the pool would be left over if each share were clamped to its bounds.
func (p *pool) levelMustRise() bool {
	rest := p.amount
	var unclampedWeight uint64
	for i := range p.shares {
		switch s := &p.shares[i]; {
		case s.isFull():
			rest -= s.upper
		case s.isBelowBounds():
			rest -= s.lower
		default:
			unclampedWeight += s.scaledWeight
		}
	}

	unclamped, _ := mulDiv(p.amount, unclampedWeight, p.totalWeight)
	return unclamped < rest
}

// roundByLargestRemainder rounds all shares down, and gives the units that are left to those with the largest remainders.
func (p *pool) roundByLargestRemainder() {
	remainders := make([]int64, len(p.shares))
	for i := range p.shares {
		s := &p.shares[i]
		p.settle(s, s.units)
		remainders[i] = millionths(s.remainder, p.totalWeight)
	}

	left := int(p.amount) // less than one unit for each share
	if left == 0 {
		return
	}

	// Sorting names is slow, so find the smallest remainder that gets a unit, and sort only those that tie with it.
	ascending := slices.Clone(remainders)
	slices.Sort(ascending)
	cutoff := ascending[len(ascending)-left]

	var tied []*queue
	for i, s := range p.shares {
		switch {
		case remainders[i] > cutoff:
			s.queue.amount++
			left--
		case remainders[i] == cutoff && s.remainder > 0:
			tied = append(tied, s.queue)
		}
	}

	slices.SortFunc(tied, func(a, b *queue) int { return strings.Compare(a.name, b.name) })
	for _, q := range tied[:left] {
		q.amount++
	}
}

// settle takes the final size of a share out of the pool, and raises its queue to that.
func (p *pool) settle(s *share, units int64) {
	p.amount -= units
	s.queue.amount += units - s.lower
}

// millionths rounds part / whole to six decimals. So weights of 0.1 and 0.3, which are inexact as floats, tie where 1 and 3 do.
func millionths(part, whole uint64) int64 {
	halves, _ := mulDiv(2_000_000, part, whole)
	return (halves + 1) / 2
}

// mulDiv returns amount × part / whole and its remainder, with a product of 128 bits. part must not exceed whole.
func mulDiv(amount int64, part, whole uint64) (int64, uint64) {
	high, low := bits.Mul64(uint64(amount), part)
	quotient, remainder := bits.Div64(high, low, whole)
	return int64(quotient), remainder
}
