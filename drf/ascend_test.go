package drf_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/drf"
)

// A loop may deactivate any client, also the current one, and activate it again. All others are still yielded once, in their order.
func TestSetActiveInsideAscend(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := rapid.SampledFrom([]*drf.Sorter{drf.New(), drf.New(drf.WithRescaling()), drf.NewRandom(1)}).Draw(t, "sorter")
		require.NoError(t, s.SetTotals(units(100), 1))

		clients := rapid.SampledFrom([]int{4, 20, 150}).Draw(t, "clients") // 150 need several pages of a btree
		for c := range drf.Client(clients) {
			parent := rapid.SampledFrom([]string{"", "", "a/", "a/b/"}).Draw(t, "parent")
			require.NoError(t, s.Add(c, fmt.Sprint(parent, c), true))
			require.NoError(t, s.Grant(c, units(rapid.Int64Range(0, 3).Draw(t, "held"))))
		}

		pending := ordered(s)
		if rapid.Bool().Draw(t, "clone") {
			s = s.Clone().(*drf.Sorter)
		}

		for c := range s.Ascend {
			require.NotEmpty(t, pending, "client %d is one too many", c)
			require.Equal(t, pending[0], c)
			pending = pending[1:]

			off := c
			if rapid.Bool().Draw(t, "another") {
				off = drf.Client(rapid.IntRange(0, clients-1).Draw(t, "client"))
			}
			require.NoError(t, s.SetActive(off, false))
			pending = slices.DeleteFunc(pending, func(d drf.Client) bool { return d == off })

			if off == c && rapid.Bool().Draw(t, "again") {
				require.NoError(t, s.SetActive(c, true))
			}
		}
		require.Empty(t, pending)
		require.NoError(t, s.Check())
	})
}
