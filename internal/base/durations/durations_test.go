package durations

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The last thousand durations count; the name alone is the latest.
func TestMeasure(t *testing.T) {
	var l List
	got := map[string]float64{}
	add := func(name string, value float64) { got[name] = value }
	l.Measure("x", add)
	require.Empty(t, got)
	for i := range 2500 {
		l.Add(time.Duration(2500-i) * time.Millisecond)
	}
	l.Measure("x", add)
	require.Equal(t, map[string]float64{"x": 1, "x/count": 2500, "x/min": 1, "x/p50": 501, "x/p90": 900, "x/p95": 950, "x/p99": 990,
		"x/p999": 999, "x/p9999": 1000, "x/max": 1000}, got)
}
