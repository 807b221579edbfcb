package fairshare

import (
	"cmp"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// A plainRank has the fields of a rank as numbers, in their order. The lowest is first.
type plainRank struct {
	tier
	numbers [4]float64
	turn    key
}

func (x plainRank) rank() *rank {
	n := x.numbers
	return &rank{x.tier, keyOf(n[0]), tie{keyOf(n[1]), keyOf(n[2]), keyOf(n[3])}, x.turn}
}

func (x plainRank) isBefore(y plainRank) bool {
	switch {
	case x.guaranteed != y.guaranteed:
		return x.guaranteed
	case x.priority != y.priority:
		return x.priority > y.priority
	case x.urgent != y.urgent:
		return x.urgent
	}
	return cmp.Or(slices.Compare(x.numbers[:], y.numbers[:]), cmp.Compare(x.turn, y.turn)) < 0
}

var edges = []float64{0, math.Copysign(0, -1), 1, -1, math.SmallestNonzeroFloat64, -math.SmallestNonzeroFloat64, math.Inf(1), math.Inf(-1)}

func TestKeysKeepTheOrderOfRanks(t *testing.T) {
	number := rapid.OneOf(rapid.SampledFrom(edges), rapid.Float64())

	rapid.Check(t, func(t *rapid.T) {
		var x plainRank
		for i := range x.numbers {
			x.numbers[i] = number.Draw(t, "number")
		}

		y := x // they differ in few fields, so that the last ones decide, too
		for range 2 {
			switch field := rapid.IntRange(0, 7).Draw(t, "field"); field {
			case 4:
				y.turn++
			case 5:
				y.urgent = true
			case 6:
				y.priority--
			case 7:
				y.guaranteed = true
			default:
				y.numbers[field] = number.Draw(t, "other")
			}
		}

		require.Equal(t, x.isBefore(y), x.rank().before(y.rank()) == 1)
		require.Equal(t, y.isBefore(x), y.rank().before(x.rank()) == 1)
	})
}

func TestKeysKeepTheOrderOfNumbers(t *testing.T) {
	for _, x := range edges {
		for _, y := range edges {
			require.Equal(t, cmp.Compare(x, y), cmp.Compare(keyOf(x), keyOf(y)), "%v and %v", x, y)
		}
	}
}
