package host_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// A refused update is logged, and the next subscription has nothing of it.
func TestFailoverAfterARefusedUpdate(t *testing.T) {
	cfg := master.Config{Authorize: func(r master.Request) error {
		if r.Role == "forbidden" {
			return errors.New("not for you")
		}
		return nil
	}}
	for _, masterAway := range []bool{false, true} {
		var logged bytes.Buffer
		var subscriptions []msg.Subscribe
		synctest.Test(t, func(t *testing.T) {
			ctx, net := t.Context(), inproc.NewLive(inproc.Config{})
			var all sync.WaitGroup
			t.Cleanup(all.Wait)
			runMaster := func(d time.Duration) {
				ctx, cancel := context.WithTimeout(ctx, d)
				defer cancel()
				require.NoError(t, host.RunMaster(ctx, net, cfg, host.Observe(func(o host.Observation) {
					got, _ := o.What.(host.Delivered)
					if s, ok := got.Body.(msg.Subscribe); ok {
						subscriptions = append(subscriptions, s)
					}
				})))
			}
			info := msg.FrameworkInfo{Roles: []role.Name{"quiet", "web"}, FailoverTimeout: time.Hour}
			n, err := host.OpenScheduler(ctx, net, framework.SchedulerConfig{Framework: info, Suppressed: []role.Name{"quiet"}}, declinesAll{},
				host.WithLogger(slog.New(slog.NewTextHandler(&logged, nil))))
			require.NoError(t, err)
			all.Go(func() { _ = n.Run(ctx) })
			d, refused := n.Driver().(framework.HostDriver), info
			refused.Roles = []role.Name{"web", "forbidden"}
			d.After(30*time.Second, func() { _ = d.UpdateFramework(refused) })
			if masterAway {
				runMaster(20 * time.Second)
				time.Sleep(20 * time.Second)
			}
			runMaster(time.Minute)
			require.Equal(t, info, d.Framework())
			subscriptions = nil
			runMaster(time.Minute)
			require.Len(t, subscriptions, 1)
			require.Equal(t, info.Roles, subscriptions[0].Framework.Roles)
			require.Equal(t, []role.Name{"quiet"}, subscriptions[0].Suppressed)
		})
		require.Regexp(t, "refused UpdateFramework.*role=forbidden.*not for you", logged.String())
	}
}
