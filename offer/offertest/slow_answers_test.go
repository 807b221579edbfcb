package offertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

var doubleWeight = msg.UpdateWeights{Weights: []role.Weight{{Role: "web", Weight: 2}}}

func TestOperateWaitsForASlowCommit(t *testing.T) {
	bothWays(t, func(t *testing.T, start startFunc) {
		c := start(t)
		c.SlowCommits(5 * time.Second)
		before := c.Now()

		require.NoError(t, c.Operate(doubleWeight))
		require.Equal(t, 5*time.Second, c.Now().Sub(before))
	})
}

func TestLiveSearchHasOneClockDuringASlowCommit(t *testing.T) {
	offertest.CheckSchedulerLive(t, func(t *testing.T, c *offertest.Cluster) func() error {
		c.Scheduler(info, &supervisor{})
		c.SlowCommits(5 * time.Second)
		begin := time.Now()

		fired := make(chan time.Duration, 4) // time.AfterFunc has its own goroutine
		fire := func() { fired <- time.Since(begin) }
		c.After(2*time.Second, fire)
		time.AfterFunc(3*time.Second, fire)
		c.After(7*time.Second, fire)

		assert.NoError(t, c.Operate(doubleWeight))
		fire()

		return func() error {
			require.Len(t, fired, 4)
			for _, seconds := range []time.Duration{2, 3, 5, 7} {
				assert.Equal(t, seconds*time.Second, <-fired)
			}
			return nil
		}
	}, oneCalmRun...)
}
