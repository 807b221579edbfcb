package past_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/offer/internal/past"
)

// Whatever the shares are and whenever they change, the mean is that of the exact formula.
func TestPropertyMeanDecaysExponentially(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var m past.Mean
		tick, now, want := past.TickOf(time.Hour), rapid.Int64Range(0, 1<<60).Draw(t, "begin"), rapid.Float64Range(0, 1).Draw(t, "mean")
		m.Set(now, tick, want)
		for range rapid.IntRange(1, 20).Draw(t, "changes") {
			share, d := rapid.Float64Range(0, 1).Draw(t, "share"), rapid.Int64Range(0, int64(3*time.Hour)).Draw(t, "for")
			m.Advance(now, tick)
			m.Hold(now, share)
			now, want = now+d, share+(want-share)*math.Exp2(-float64(d)/float64(time.Hour))
			require.InDelta(t, want, m.At(now, tick), 1e-4)
		}
	})
}

func TestExcused(t *testing.T) {
	for _, test := range []struct {
		name                         string
		mean, full, discounted, want float64
	}{
		{"a lasting holder", 1, 1, .25, .75},
		{"a recent holder keeps the discounted share", .5, 1, .25, .25},
		{"a new holder", .125, 1, .25, 0},
		{"at most the discount", 1, .5, .25, .25},
		{"no discount", 1, .5, .5, 0},
		{"no past", 0, 1, -1, 0},
	} {
		require.Equal(t, test.want, past.Excused(test.mean, test.full, test.discounted), test.name)
	}
}
