package amount_test

import (
	"maps"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/offer/internal/amount"
)

const names = 12 // more than a Vec holds in place

func drawVec(t *rapid.T, label string) (v amount.Vec) {
	for i, q := range rapid.SliceOfN(rapid.Int64Range(0, 3), 0, names).Draw(t, label) {
		v.Set(i, q)
	}
	return v
}

// Vectors are worked with name by name, also where one has more names than the other.
func TestVectorsNameByName(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawVec(t, "a"), drawVec(t, "b")
		less, lowest, covers := amount.Less(&a, &b), amount.Lowest(&a, &b), true
		for i := range names {
			x, y := a.Get(i), b.Get(i)
			require.Equal(t, max(x-y, 0), less.Get(i))
			require.Equal(t, min(x, y), lowest.Get(i))
			covers = covers && (x > 0 || y == 0)
		}
		require.Equal(t, covers, amount.Covers(&a, &b))
	})
}

// A set of numbers is a map to true. What is yielded may be dropped meanwhile.
func TestSetIsAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var set amount.Set
		plain := map[int32]bool{}
		number := rapid.Int32Range(0, 200)
		for range rapid.IntRange(0, 40).Draw(t, "steps") {
			if i := number.Draw(t, "number"); rapid.Bool().Draw(t, "add") {
				set.Add(i)
				plain[i] = true
			} else {
				set.Drop(i)
				delete(plain, i)
			}
		}
		require.Equal(t, slices.Sorted(maps.Keys(plain)), slices.Collect(set.All()))
		require.Equal(t, len(plain), set.Len())
		i := number.Draw(t, "asked")
		require.Equal(t, plain[i], set.Has(i))
		for i := range set.All() {
			set.Drop(i)
		}
		require.Zero(t, set.Len())
	})
}

// Fractions are compared and taken exactly, however large the numbers are.
func TestFractions(t *testing.T) {
	const most = math.MaxInt64
	require.True(t, amount.Smaller(most-2, most-1, most-1, most))
	require.False(t, amount.Smaller(1, 2, 2, 4))
	require.EqualValues(t, int64(most/2), amount.Portion(most, most/2, most))
	require.EqualValues(t, 3, amount.Portion(10, 1, 3), "rounded down")

	part, all := amount.Vec{N: [8]int64{1, 3, 5}}, amount.Vec{N: [8]int64{4, 4, 0}}
	num, den := amount.Part(&part, &all)
	require.Equal(t, [2]int64{3, 4}, [2]int64{num, den}, "of a name that all has none of there is no part")
}

// Select agrees with a test of each number, whatever the set held before.
func TestSelect(t *testing.T) {
	sets := rapid.Map(rapid.SliceOfN(rapid.Uint64(), 0, 3), func(words []uint64) amount.Set { return append(amount.Set(nil), words...) })
	rapid.Check(t, func(t *rapid.T) {
		got, from, only, not := sets.Draw(t, "before"), sets.Draw(t, "from"), sets.Draw(t, "only"), sets.Draw(t, "not")
		var want []int32
		for i := range from.All() {
			if (only == nil || only.Has(i)) && !not.Has(i) {
				want = append(want, i)
			}
		}
		require.Equal(t, len(want), got.Select(from, []amount.Set{nil, only}, []amount.Set{not, nil}))
		require.Equal(t, want, slices.Collect(got.All()))
	})
}

// The operations on whole sets agree with a test of each number.
func TestPairsOfSets(t *testing.T) {
	words := rapid.SliceOfN(rapid.OneOf(rapid.Uint64(), rapid.Just[uint64](math.MaxUint64)), 0, 3)
	rapid.Check(t, func(t *rapid.T) {
		a, b := amount.Set(words.Draw(t, "a")), amount.Set(words.Draw(t, "b"))
		var common, outside []int32
		for i := range a.All() {
			if b.Has(i) {
				common = append(common, i)
			} else {
				outside = append(outside, i)
			}
		}
		require.Equal(t, common, slices.Collect(a.Common(b)))
		require.Equal(t, outside, slices.Collect(a.Outside(b)))
		require.Equal(t, len(common), a.CountCommon(b))
		require.Equal(t, common != nil, a.Meets(b))
		require.Equal(t, outside == nil, b.HasAll(a))
		require.Equal(t, a.Len() == 0, a.IsEmpty())

		got := amount.Set(words.Draw(t, "from"))
		want := slices.Clone(got)
		for _, i := range common {
			want.Drop(i)
		}
		got.DropCommon(a, b)
		require.Equal(t, want, got)

		n := rapid.IntRange(0, 200).Draw(t, "n")
		missing := n
		for a.Has(int32(missing)) {
			missing++
		}
		require.Equal(t, missing, a.NextMissing(n))

		a.Fill(n)
		require.Equal(t, n, a.Len())
		require.Equal(t, n, a.NextMissing(0))
	})
}
