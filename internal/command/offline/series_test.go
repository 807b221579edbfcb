package offline

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Parts get longer with the time that they cover. What was added stays.
func TestSeries(t *testing.T) {
	var s series
	s.add(500*time.Millisecond, 2*time.Second, 4)
	require.Equal(t, []float64{2, 4}, s.means(2*time.Second))
	s.add(2*time.Second, 2500*time.Millisecond, 1)
	require.Equal(t, []float64{2, 4, 1}, s.means(2500*time.Millisecond), "the last part is half as long")

	s.add(1997*time.Second, 2000*time.Second, 5)
	require.Equal(t, 5*time.Second, s.width())
	means := s.means(2000 * time.Second)
	require.Len(t, means, 400)
	require.Equal(t, 6.5/5, means[0])
	require.Equal(t, 3.0, means[399])

	for _, end := range []time.Duration{30 * day, 20_000 * day, 1<<63 - 1} {
		s.add(end-time.Second, end, 1)
		require.LessOrEqual(t, len(s.parts), 600, end)
	}
	sum := 0.0
	for _, x := range s.parts {
		sum += x
	}
	require.Equal(t, 6.5+15+3, sum)
}
