package mesosv1test_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// Without any option, a client is found that does not kill a lost task that returns.
//
// docs/frameworks.md
func TestDefaultRunsFindATaskThatReturns(t *testing.T) {
	t.Parallel()
	for seed := range long.Seeds(t, long.OrMore(t, 4, 1)) {
		f := &failures{T: t}
		mesosv1test.CheckScheduler(f, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
			c.AllowTimers(0)
			go host.RunScheduler(ctx, &mesosv1.Client{URL: c.URL()}, info, &forgetful{})
			return oneServer(c)
		}, offertest.WithSeed(1+seed))
		require.Contains(t, f.text, "2 servers run")
		require.Contains(t, f.text, "but it came back")
	}
}

// In the planned runs, every kind of fault hits something. A correct client passes them.
//
// docs/frameworks.md
func TestDefaultRunsHaveEveryFault(t *testing.T) {
	long.Only(t, "waits for a client to reconnect")
	t.Parallel()
	var runs int
	var hit strings.Builder
	mesosv1test.CheckScheduler(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		go run(ctx, c.URL())
		if runs++; runs > 4 {
			return oneServer(c)
		}
		return func() error {
			c.Do(func(o *offertest.Cluster) { hit.WriteString(o.Dump()) })
			return oneServer(c)()
		}
	}, offertest.WithStandbys(1))
	require.Equal(t, 8, runs)
	for _, fault := range []string{
		"crash-agent", "kill-agent", "replace-agent", "kill master", "kill-executor", "fail-task", "pause agent", "pause master",
		"partition agent", "partition scheduler", "lose-link", "stall", "mute", "slow", "snip", "rescind", "depose-leader", "isolate",
	} {
		require.Contains(t, hit.String(), "fault: "+fault)
	}
}

// Always works over HTTP, and its function may call Tasks.
//
// docs/frameworks.md
func TestAlwaysOverHTTP(t *testing.T) {
	t.Parallel()
	f := &failures{T: t}
	mesosv1test.CheckScheduler(f, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		go run(ctx, c.URL())
		c.Always(func() error {
			if n := len(c.Tasks()); n > 1 {
				return fmt.Errorf("%d writers run", n)
			}
			return nil
		})
		return oneServer(c)
	})
	require.Regexp(t, `^offertest: a check of Always fails at \S+: 2 writers run`, f.text)
	require.Contains(t, f.text, " partition agent-")
}
