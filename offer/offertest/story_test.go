package offertest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

func TestAReportShowsLostCalls(t *testing.T) {
	start := fleetOf(func(f *fleet) {
		var old msg.Offer
		f.offered = func(o msg.Offer) {
			old = o
			f.plan(o)
		}

		f.c.After(19*time.Second, func() { f.answer(old, f.nextTask(f.needs)) })
		f.c.After(20*time.Second, func() {
			for range 20 {
				_ = f.d.Kill("worker-1", "", msg.KillPolicy{})
			}
		})
	})

	for _, shown := range []int{5, 10_000} {
		report := check(start, offertest.WithFaults("10s kill master for 30s"), offertest.WithEvents(shown))
		require.Contains(t, report, "ForgottenKill")
		require.Contains(t, report, "20.000s scheduler-1: launches worker-3 on M1-S")
		require.Contains(t, report, "21.000s scheduler-1: calls Kill for worker-1")
		require.Equal(t, 1, strings.Count(report, "calls Kill"))
		require.Equal(t, shown > 5, strings.Contains(report, "repeated calls of Kill: 19"))
	}
}

func TestOnlyADumpFoldsStartsAndShowsCalls(t *testing.T) {
	c := offertest.New(t)
	fleetOf(func(f *fleet) { f.size = 1 })(c)
	c.Advance(time.Second)
	dump, events := c.Dump(), strings.Join(c.Events(), "\n")

	for _, step := range []string{"executor subscribed", "task delivered", "Registered as executor", "LaunchTask"} {
		require.Contains(t, events, step)
		require.NotContains(t, dump, step)
	}

	require.Contains(t, dump, "started executors: 1")
	require.Contains(t, dump, "scheduler-1: launches worker-1")
	require.NotContains(t, events, "scheduler-1: launches")
}

func TestOrdinaryUpdatesDoNotDisplaceALoss(t *testing.T) {
	c := offertest.New(t, offertest.WithEvents(5))
	fleetOf(func(f *fleet) { f.size = 1 })(c)
	c.Advance(time.Second)
	c.ReplaceAgent("agent-1")
	c.Advance(5 * time.Minute)

	for range 10 {
		c.Tasks()[0].Finish()
		c.Advance(time.Minute)
	}

	require.Contains(t, c.Dump(), "StatusUpdate worker-1 TASK_LOST")
	require.NotContains(t, c.Dump(), "StatusUpdate worker-2 TASK_FINISHED")
}
