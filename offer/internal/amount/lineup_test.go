package amount_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/internal/amount"
)

// The lists of a lineup follow a plain sort, however long they are and wherever their reader stops.
func TestLineupFollowsASort(t *testing.T) {
	var lineup amount.Lineup

	for seed := range long.Seeds(t, 100) {
		random := rand.New(rand.NewPCG(seed, 1))
		const count = 200
		free, hashes := make([]int64, count), make([]uint64, count)

		var agents amount.Set
		for i := range int32(count) {
			free[i], hashes[i] = random.Int64N(1+int64(seed%7)), random.Uint64N(100)
			if random.IntN(3) > 0 {
				agents.Add(i)
			}
		}

		lots := hashes
		if seed%3 == 0 {
			clear(hashes)
			lots = nil
		}

		want := slices.Collect(agents.All())
		slices.SortStableFunc(want, func(x, y int32) int {
			return cmp.Or(cmp.Compare(free[x], free[y]), cmp.Compare(amount.Mix(seed^hashes[x]), amount.Mix(seed^hashes[y])))
		})

		var got []int32
		lineup.Reset(free, lots, seed)
		for list := lineup.Next(4, agents); len(list) > 0; list = lineup.Next(1+random.IntN(20), agents) {
			list = list[:1+random.IntN(len(list))]
			for _, p := range list {
				require.False(t, lineup.IsPassed(p.Agent))
				got = append(got, p.Agent)
			}
			lineup.Pass(list[len(list)-1])
		}
		require.Equal(t, want, got, "seed %d", seed)
	}
}
