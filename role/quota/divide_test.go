package quota_test

import (
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/role/quota/quotatest"
)

type (
	queues = map[string]quota.Claim
	units  = map[string]int64
)

func mustDivide(t require.TestingT, total int64, claims queues) units {
	got, err := quota.Divide(total, claims)
	require.NoError(t, err)
	return got
}

func busy(weight float64) quota.Claim { return quota.Claim{Weight: weight, Demand: math.MaxInt64} }

func TestDivide(t *testing.T) {
	const tiny, huge = math.SmallestNonzeroFloat64, math.MaxFloat64

	for _, c := range []struct {
		name   string
		total  int64
		claims queues
		want   units
	}{
		{"no queues", 5, nil, units{}},
		{"what nobody wants stays unused", 9, queues{"a": {Weight: 1, Demand: 4}}, units{"a": 4}},
		{"the weight has no default", 9, queues{"a": {Demand: 9, Base: 2}}, units{"a": 2}},
		{"slashes mean nothing", 9, queues{"a": busy(1), "a/x": busy(1), "b": busy(1)}, units{"a": 3, "a/x": 3, "b": 3}},
		{"overbooked guarantees", 6, queues{"a": {Guarantee: 8}, "b": {Guarantee: 4}}, units{"a": 4, "b": 2}},

		{"the smaller total of the Alabama paradox", 10, queues{"a": busy(3), "b": busy(3), "c": busy(1)}, units{"a": 4, "b": 4, "c": 2}},
		{"its larger total", 11, queues{"a": busy(3), "b": busy(3), "c": busy(1)}, units{"a": 5, "b": 5, "c": 1}},
		{"decimal weights tie at 1.5 and 0.5", 2, queues{"a": busy(0.3), "b": busy(0.1)}, units{"a": 2, "b": 0}},

		{"tiny weights", 8, queues{"a": busy(tiny), "b": busy(3 * tiny)}, units{"a": 2, "b": 6}},
		{"huge weights", 9, queues{"a": busy(huge / 2), "b": busy(huge)}, units{"a": 3, "b": 6}},
		{"tiny weights share what a huge one leaves", 9, queues{
			"a": busy(tiny), "b": busy(3 * tiny), "c": {Weight: huge, Demand: 1},
		}, units{"a": 2, "b": 6, "c": 1}},
		{"the largest total", math.MaxInt64, queues{"a": busy(1), "b": busy(1)}, units{"a": 1 << 62, "b": 1<<62 - 1}},

		{"a guarantee in the middle of three levels", 100, queues{
			"a":      {Weight: 1, Guarantee: 40},
			"middle": {Parent: "a", Weight: 1, Guarantee: 40},
			"team":   {Parent: "middle", Weight: 1, Demand: 100},
			"spare":  {Parent: "a", Weight: 1, Demand: 100},
			"b":      {Weight: 1, Demand: 100, Guarantee: 40},
		}, units{"a": 50, "middle": 40, "team": 40, "spare": 10, "b": 50}},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.want, mustDivide(t, c.total, c.claims))
		})
	}
}

// This is the table in the comment of Claim.
func TestDivideWithEachKindOfMinimum(t *testing.T) {
	for _, c := range []struct{ guarantee, base, whenBusy, whenIdle int64 }{{4, 0, 6, 4}, {0, 4, 8, 0}, {4, 4, 8, 4}} {
		claim := quota.Claim{Weight: 1, Guarantee: c.guarantee, Base: c.base}
		require.Equal(t, c.whenIdle, mustDivide(t, 12, queues{"a": claim, "b": busy(1)})["a"])

		claim.Demand = 12
		require.Equal(t, c.whenBusy, mustDivide(t, 12, queues{"a": claim, "b": busy(1)})["a"])
	}
}

// This is the advice in the comment of Divide.
func TestASecondDivisionHandsOutWhatNobodyWants(t *testing.T) {
	claims := queues{"a": {Weight: 1}, "x": {Parent: "a", Weight: 1, Demand: 4}, "y": {Parent: "a", Weight: 1}, "b": {Weight: 3}}
	for name, amount := range mustDivide(t, 12, claims) { // each has its own entry
		claim := claims[name]
		claim.Base = amount
		if name != "a" {
			claim.Demand = math.MaxInt64
		}
		claims[name] = claim
	}

	require.Equal(t, units{"a": 4 + 2, "x": 4 + 1, "y": 1, "b": 6}, mustDivide(t, 12, claims))
}

// Webster's method, which gives each next unit to the poorest queue, would give all 50 to the large one.
func TestDivideRoundsByLessThanAUnitBesideManySmallQueues(t *testing.T) {
	claims := queues{"large": busy(100)}
	for i := range 100 {
		claims[fmt.Sprint("small", i)] = busy(1)
	}
	require.EqualValues(t, 25, mustDivide(t, 50, claims)["large"])
}

// With extreme numbers, a single bit that depends on the CPU or on the order of a map would show in the amounts.
func TestDivideIsEqualOnEveryPlatform(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	digest := fnv.New64a()
	for range 2000 {
		total, claims := extremeTree(random)
		fmt.Fprint(digest, mustDivide(t, total, claims))
	}
	require.Equal(t, "ac6f61ddb6f007a8", fmt.Sprintf("%x", digest.Sum64()))
}

func TestDivideNamesTheQueueAndTheCause(t *testing.T) {
	for cause, bad := range map[string]quota.Claim{ // each case stands alone
		"weight -1 is negative":      {Weight: -1},
		"weight NaN is not finite":   {Weight: math.NaN()},
		"weight +Inf is not finite":  {Weight: math.Inf(1)},
		"demand -1 is negative":      {Demand: -1},
		"guarantee -1 is negative":   {Guarantee: -1},
		"base -1 is negative":        {Base: -1},
		"limit -1 is negative":       {Limit: new(int64(-1))},
		`parent "gone" is unknown`:   {Parent: "gone"},
		`parent "good" has a demand`: {Parent: "good"},
		"parents form a cycle":       {Parent: "worse"},
	} {
		got, err := quota.Divide(1, queues{"a child": {Parent: "bad"}, "bad": bad, "good": busy(1), "worse": {Parent: "bad"}})
		require.ErrorIs(t, err, quota.ErrMalformed)
		require.ErrorContains(t, err, `queue "bad": its `+cause)
		require.Nil(t, got)
	}

	_, err := quota.Divide(1, queues{"": {}})
	require.EqualError(t, err, `malformed quota: queue "": its name is empty`)

	_, err = quota.Divide(-1, nil)
	require.ErrorIs(t, err, quota.ErrMalformed)
}

func TestDivideNamesTheFirstOfManyBadQueues(t *testing.T) {
	claims := queues{}
	for i := range 100 {
		claims[fmt.Sprint("q", i)] = busy(-1)
	}

	_, err := quota.Divide(1, claims)
	require.ErrorContains(t, err, `queue "q0"`)
}

func TestDividePassesQuotatest(t *testing.T) {
	long.Only(t, "divides thousands of clusters")

	for name, withMinimum := range map[string]func(int64) quota.Claim{ // each case stands alone
		"guarantee": func(n int64) quota.Claim { return quota.Claim{Guarantee: n} },
		"base":      func(n int64) quota.Claim { return quota.Claim{Base: n} },
		"both":      func(n int64) quota.Claim { return quota.Claim{Guarantee: n, Base: n} },
	} {
		t.Run(name, func(t *testing.T) {
			quotatest.Check(t, func(total amounts, claims []quotatest.Claim) map[string]amounts {
				got := map[string]amounts{}
				for _, c := range claims {
					got[c.Name] = amounts{}
				}

				for resource, amount := range total {
					for name, share := range mustDivide(t, int64(amount), claimsTo(resource, claims, withMinimum)) {
						got[name][resource] = float64(share)
					}
				}
				return got
			})
		})
	}
}

func claimsTo(resource string, claims []quotatest.Claim, withMinimum func(int64) quota.Claim) queues {
	all := queues{}
	for _, c := range claims {
		claim := withMinimum(int64(c.Guarantee[resource]))
		claim.Parent = c.Parent
		claim.Weight = c.Weight
		claim.Demand = int64(c.Demand[resource])
		if limit, isLimited := c.Limit[resource]; isLimited {
			claim.Limit = new(int64(limit))
		}
		all[c.Name] = claim
	}
	return all
}
