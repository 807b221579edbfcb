package quota_test

import (
	"fmt"
	"maps"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/role/quota"
)

// A model follows the comment of Divide in exact fractions, without regard to speed.
type model map[string]quota.Claim

type fractions = map[string]*big.Rat

func exact(n int64) *big.Rat     { return big.NewRat(n, 1) }
func add(a, b *big.Rat) *big.Rat { return new(big.Rat).Add(a, b) }
func sub(a, b *big.Rat) *big.Rat { return new(big.Rat).Sub(a, b) }
func mul(a, b *big.Rat) *big.Rat { return new(big.Rat).Mul(a, b) }
func quo(a, b *big.Rat) *big.Rat { return new(big.Rat).Quo(a, b) }
func floor(a *big.Rat) int64     { return new(big.Int).Div(a.Num(), a.Denom()).Int64() }

func lesser(of ...*big.Rat) *big.Rat  { return slices.MinFunc(of, (*big.Rat).Cmp) }
func greater(of ...*big.Rat) *big.Rat { return slices.MaxFunc(of, (*big.Rat).Cmp) }

func sumOf(shares fractions) *big.Rat {
	sum := exact(0)
	for _, share := range shares {
		sum = add(sum, share)
	}
	return sum
}

func (m model) children(parent string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m)), func(name string) bool { return m[name].Parent != parent })
}

// A ramp is what a queue is due at a water level: start + level × slope, up to end.
type ramp struct{ start, slope, end *big.Rat }

// steps returns a queue's ramp in each of the three steps.
func (m model) steps(name string) [3]ramp {
	claim := m[name]
	wanted := exact(claim.Demand)
	for _, child := range m.children(name) {
		wanted = add(wanted, m.canTake(child))
	}

	guarantee, base := exact(claim.Guarantee), exact(claim.Base)
	if claim.Limit != nil {
		limit := exact(*claim.Limit)
		wanted = lesser(wanted, limit)
		guarantee = lesser(guarantee, limit)
		base = lesser(base, limit)
	}

	return [3]ramp{
		{start: exact(0), slope: guarantee, end: guarantee},
		{start: exact(0), slope: base, end: lesser(base, wanted)},
		{start: base, slope: new(big.Rat).SetFloat64(claim.Weight), end: wanted},
	}
}

func (m model) canTake(name string) *big.Rat {
	most := exact(0)
	for _, step := range m.steps(name) {
		if step.slope.Sign() > 0 {
			most = greater(most, step.end)
		}
	}
	return most
}

// shares returns the exact shares of a parent's children.
func (m model) shares(parent string, amount int64) fractions {
	shares := fractions{}
	for _, name := range m.children(parent) {
		shares[name] = exact(0)
	}

	for step := 0; step < 3 && sumOf(shares).Cmp(exact(amount)) < 0; step++ {
		ramps := map[string]ramp{}
		for name := range shares {
			if r := m.steps(name)[step]; r.slope.Sign() > 0 {
				ramps[name] = r
			}
		}
		shares = pour(exact(amount), shares, ramps)
	}
	return shares
}

// pour raises the level until the shares add up to amount. Their sum is linear between the levels at which one starts or stops rising.
func pour(amount *big.Rat, held fractions, ramps map[string]ramp) fractions {
	sharesAt := func(level *big.Rat) fractions {
		shares := maps.Clone(held)
		for name, r := range ramps {
			due := add(r.start, mul(level, r.slope))
			shares[name] = greater(held[name], lesser(due, r.end))
		}
		return shares
	}

	var corners []*big.Rat
	for name, r := range ramps {
		corners = append(corners, quo(sub(held[name], r.start), r.slope), quo(sub(r.end, r.start), r.slope))
	}
	slices.SortFunc(corners, (*big.Rat).Cmp)

	level, used := exact(0), sumOf(held)
	for _, corner := range corners {
		needed := sumOf(sharesAt(corner))
		if needed.Cmp(amount) > 0 {
			way := quo(sub(amount, used), sub(needed, used))
			return sharesAt(add(level, mul(way, sub(corner, level))))
		}
		level, used = corner, needed
	}
	return sharesAt(level)
}

func byLargestRemainder(shares fractions) units {
	rounded := units{}
	remainders := map[string]string{}
	left := floor(sumOf(shares))
	for name, share := range shares {
		rounded[name] = floor(share)
		remainders[name] = sub(share, exact(rounded[name])).FloatString(6)
		left -= rounded[name]
	}

	names := slices.Sorted(maps.Keys(shares))
	slices.SortStableFunc(names, func(a, b string) int { return strings.Compare(remainders[b], remainders[a]) })
	for _, name := range names[:left] {
		rounded[name]++
	}
	return rounded
}

// divide adds the amounts of all queues below a parent to a result.
func (m model) divide(parent string, amount int64, result units) {
	for name, share := range byLargestRemainder(m.shares(parent, amount)) {
		result[name] = share
		m.divide(name, share, result)
	}
}

func (m model) String() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(m)) {
		fmt.Fprintf(&text, "\n%s: %+v", name, m[name])
		if limit := m[name].Limit; limit != nil {
			fmt.Fprint(&text, " limit ", *limit)
		}
	}
	return text.String()
}

// randomTree returns up to 12 queues. Their minimums may exceed their limits, and those of their parents.
func randomTree(random *rand.Rand, weight func() float64, amount func() int64) model {
	m := model{}
	for i := range 1 + random.IntN(12) {
		claim := quota.Claim{Weight: weight(), Demand: amount()}
		if random.IntN(3) == 0 {
			claim.Guarantee = amount() >> random.IntN(4)
		}
		if random.IntN(3) == 0 {
			claim.Base = amount() >> random.IntN(4)
		}
		if random.IntN(4) == 0 {
			claim.Limit = new(amount())
		}

		if i > 0 && random.IntN(3) == 0 {
			claim.Parent = fmt.Sprint("q", random.IntN(i))
			parent := m[claim.Parent]
			parent.Demand = 0
			m[claim.Parent] = parent
		}
		m[fmt.Sprint("q", i)] = claim
	}
	return m
}

func TestDivideEqualsTheModel(t *testing.T) {
	random := long.Rand(t)
	weight := func() float64 { return pick(random, []float64{0, 0.25, 1, 1, 1, 1.5, 2, 3, 7, 100}) }

	for range long.Or(t, 10_000, 300) {
		scale := pick(random, []int64{4, 20, 1000, 1 << 53})
		m := randomTree(random, weight, func() int64 { return random.Int64N(scale) })
		total := random.Int64N(3 * scale)

		want := units{}
		m.divide("", total, want)
		require.Equal(t, want, mustDivide(t, total, m), "total %d%v", total, m)
	}
}

// extremeTree has numbers from the whole ranges of float64 and int64.
func extremeTree(random *rand.Rand) (total int64, m model) {
	exponents := []int{-1074, -1050, -64, -20, 0, 0, 960}[random.IntN(7):]
	exponents = exponents[:1+random.IntN(len(exponents))]

	bits := func() int64 { return random.Int64() >> random.IntN(64) }
	amount := func() int64 { return pick(random, []int64{bits(), random.Int64(), math.MaxInt64 - random.Int64N(3)}) }
	weight := func() float64 { return math.Ldexp(float64(bits()), pick(random, exponents)) }

	return amount(), randomTree(random, weight, amount)
}

func TestDivideLosesNoUnitOfExtremeNumbers(t *testing.T) {
	random := long.Rand(t)
	for range long.Or(t, 5000, 100) {
		total, m := extremeTree(random)
		got := mustDivide(t, total, m)

		got[""] = total
		for parent, amount := range got { // each family stands alone
			shares := m.shares(parent, amount)
			tolerance := add(exact(1), big.NewRat(amount, 1e15))

			lost := sumOf(shares)
			for name, share := range shares {
				off := sub(exact(got[name]), share)
				require.Negative(t, off.Abs(off).Cmp(tolerance), "%s gets %d of %d%v", name, got[name], total, m)
				require.GreaterOrEqual(t, got[name], int64(0))
				require.LessOrEqual(t, exact(got[name]).Cmp(m.canTake(name)), 0)
				lost = sub(lost, exact(got[name]))
			}
			require.Zero(t, lost.Sign(), "%q loses %v of %d%v", parent, lost, total, m)
		}
	}
}
