package queue_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// A program that sleeps until NextDeadline must not spin, even if a waiting job would run until a window at the end of time.
func TestAWindowAtTheEndOfTime(t *testing.T) {
	r := newRig(t, queue.Config{}, "cpus:4")
	require.NoError(t, r.SetWindow(r.now, "n1", offer.Window{Start: math.MaxInt64, Duration: time.Minute}))
	r.submit("first", "x", "cpus:2", takes(time.Hour))
	r.submit("large", "x", "cpus:4", takes(math.MaxInt64))
	r.submit("small", "x", "cpus:1", takes(time.Minute))

	r.now = offer.Time(time.Second)
	require.Equal(t, []queue.JobID{"first", "small"}, r.poll())
	due, _ := r.NextDeadline()
	require.Greater(t, due, r.now)

	r.finish("first", "small")
	require.Equal(t, []queue.JobID{"large"}, r.poll())
}
