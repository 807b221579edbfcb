package mesosv1test_test

import (
	"context"
	"testing"

	"github.com/proffer-go/proffer/internal/test/exampletest"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// One scheduler passes each default search. BENCHMARKS.md compares their CPU times. It is a test, because a benchmark cannot have a bubble.
func TestDefaultSearch(t *testing.T) {
	if long.OrMore(t, 1, 0) == 0 {
		t.Skip("PROFFER_TESTS=long-and-more runs this test, which makes three full searches")
	}

	start := func(c *offertest.Cluster) func() error {
		c.Scheduler(info, &supervisor{})
		return exampletest.Running(c, 1)
	}

	t.Run("plain", func(t *testing.T) { offertest.CheckScheduler(t, start) })
	t.Run("live", func(t *testing.T) {
		offertest.CheckSchedulerLive(t, func(_ *testing.T, c *offertest.Cluster) func() error { return start(c) })
	})
	t.Run("http", func(t *testing.T) {
		mesosv1test.CheckSchedulerLive(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
			connect(ctx, c, &supervisor{})
			return oneServer(c)
		})
	})
}
