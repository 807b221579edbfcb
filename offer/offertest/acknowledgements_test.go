package offertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// acknowledging returns the test of a fleet with ExplicitAck, which acknowledges only some updates.
func acknowledging(chooses func(c *offertest.Cluster, isRepeated bool) bool) func(*offertest.Cluster) func() error {
	return func(c *offertest.Cluster) func() error {
		f := &fleet{c: c, needs: resource.MustParse("cpus:1;mem:128"), size: 1, rescinded: func(msg.OfferID) {}}
		f.offered = f.plan

		seen := map[msg.UUID]bool{}
		f.updated = func(u msg.TaskStatus) {
			f.track(u)
			if chooses(c, seen[u.UUID]) {
				_ = f.d.Acknowledge(u)
			}
			seen[u.UUID] = true
		}

		c.SchedulerOf(framework.SchedulerConfig{Framework: info, ExplicitAck: true}, f)
		return f.isComplete
	}
}

func TestOnlyAnAwaitedUpdateIsBlamed(t *testing.T) {
	never := acknowledging(func(*offertest.Cluster, bool) bool { return false })
	afterAnOutage := acknowledging(func(c *offertest.Cluster, _ bool) bool { return c.Elapsed() > 5*time.Minute })
	onlyOnce := acknowledging(func(_ *offertest.Cluster, isRepeated bool) bool { return !isRepeated })
	onceAndLost := acknowledging(func(c *offertest.Cluster, isRepeated bool) bool {
		if c.Elapsed() < 5*time.Second && !isRepeated {
			c.After(time.Millisecond, func() { c.LoseLink("agent-1", "master") })
		}
		return !isRepeated
	})
	oneAgent := offertest.WithAgents(1, offertest.DefaultAgent)

	require.Contains(t, check(never, offertest.WithFaults("")), "UnacknowledgedUpdate")
	require.Contains(t, check(onceAndLost, oneAgent, offertest.WithFaults("")), "UnacknowledgedUpdate")

	require.Empty(t, check(afterAnOutage, oneAgent, offertest.WithFaults("5s replace-agent agent-1 for 10s")))
	require.Empty(t, check(afterAnOutage, offertest.WithRuns(long.Or(t, 200, 2))))

	// The agent repeats the update while its acknowledgement is on the way.
	require.Empty(t, check(onlyOnce, oneAgent, offertest.WithFaults(""), offertest.WithLatency(3*time.Second, 0)))
}
