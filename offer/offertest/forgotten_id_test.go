package offertest_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

func TestReportNamesAForgottenID(t *testing.T) {
	// A scheduler with a task stops. The next one has no id, and suppresses offers.
	reportAfterStop := func(failover bool) string {
		test := &fakeTest{}
		defer test.end()

		offertest.CheckScheduler(test, func(c *offertest.Cluster) func() error {
			first := c.Scheduler(web(), &trying{task: task("1")})
			c.Advance(5 * time.Second)
			first.Stop(failover)

			second := c.Scheduler(web(), &trying{task: task("2")})
			c.Advance(5 * time.Second)
			require.NoError(t, second.Suppress())

			return func() error { return errors.New("wrong") }
		}, offertest.WithAgents(1, "cpus:4;mem:1024"), offertest.WithRules(offer.StrictDRF()), offertest.WithFaults(""))

		require.Len(t, test.said, 1)
		return test.said[0]
	}

	forgot := reportAfterStop(true)
	require.Contains(t, forgot, "subscribed again without its id")
	require.NotContains(t, forgot, "calls Revive")
	require.NotContains(t, forgot, "AllowTimers")

	toreDown := reportAfterStop(false)
	require.NotContains(t, toreDown, "without its id")
	require.Contains(t, toreDown, "calls Revive")
}
