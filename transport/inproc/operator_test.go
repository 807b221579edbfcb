package inproc_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

var setWeight = msg.UpdateWeights{Weights: []role.Weight{{Role: "web", Weight: 2}}}

func withSlowCommits(t *testing.T, delay time.Duration) *inproc.Cluster {
	c, _ := newCluster(t, 1)
	c.Settle()
	c.FailCommits(func(int) host.StoreFault { return host.StoreFault{Delay: delay} })
	return c
}

func requireWeight(t *testing.T, c *inproc.Cluster) {
	t.Helper()
	result, err := c.Ask(msg.GetWeights{})
	require.NoError(t, err)
	require.Equal(t, setWeight.Weights, result.(master.WeightsResult).Weights)
}

func TestOperateTakesAsLongAsItsCommit(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Millisecond, 19 * time.Second} {
		c := withSlowCommits(t, delay)
		before := c.Now()

		require.NoError(t, c.Operate(setWeight))
		requireWeight(t, c)
		require.Equal(t, delay, c.Now().Sub(before))
	}
}

func TestOperateEndsWhenTheMasterResigns(t *testing.T) {
	c := withSlowCommits(t, 24*time.Hour)
	before := c.Now()

	require.ErrorIs(t, c.Operate(setWeight), master.ErrResigned)
	require.Equal(t, 20*time.Second, c.Now().Sub(before))
}

func TestOperateInATimerLeavesTheClockAlone(t *testing.T) {
	c := withSlowCommits(t, 5*time.Second)
	before := c.Now()

	var err error
	c.After(time.Second, func() {
		err = c.Operate(setWeight)
		require.Equal(t, time.Second, c.Now().Sub(before))
	})
	c.Advance(10 * time.Second)

	require.ErrorIs(t, err, master.ErrUnconfirmed)
	require.NotContains(t, err.Error(), "agent")
	requireWeight(t, c)
}

func TestOperateDoesNotWaitForAPausedMaster(t *testing.T) {
	c, _, _, _ := played(t, "1s pause master for 5s")
	c.Advance(2 * time.Second)
	before := c.Now()

	require.ErrorIs(t, c.Operate(setWeight), master.ErrUnconfirmed)
	require.Equal(t, before, c.Now())

	c.Advance(10 * time.Second)
	requireWeight(t, c)
}
