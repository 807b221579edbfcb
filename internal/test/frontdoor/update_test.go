package frontdoor_test

import (
	"bytes"
	"cmp"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

type driverSender struct {
	framework.NopScheduler
	drivers chan framework.HostDriver
}

func (s driverSender) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	s.drivers <- d.(framework.HostDriver)
}

// Updates get the defaults of RunScheduler, a zero keeps the failover timeout, and an invalid update never shows.
func TestRandomUpdatesOfAFramework(t *testing.T) {
	random := long.Rand(t)
	synctest.Test(t, func(t *testing.T) {
		c, err := proffer.Start(proffer.Config{}, host.WithLogger(slog.New(slog.DiscardHandler)))
		require.NoError(t, err)
		defer c.Close()

		first := msg.FrameworkInfo{Name: "shop", Roles: []role.Name{"web"}}
		s := driverSender{drivers: make(chan framework.HostDriver)}
		go func() { _ = c.RunScheduler(t.Context(), first, s) }()
		d := <-s.drivers

		want := first
		want.Checkpoint, want.FailoverTimeout = true, 5*time.Minute
		for range 200 {
			next := first
			next.Roles = []role.Name{"web", "batch", "db"}[random.IntN(3):]
			next.Checkpoint = random.IntN(2) == 0
			next.FailoverTimeout = time.Duration(random.IntN(3)) * time.Hour

			switch random.IntN(6) {
			case 0:
				next.User = "another"
			case 1:
				next.Principal = "another"
			case 2:
				next.ID = "another"
			default:
				want.Roles, want.FailoverTimeout = next.Roles, cmp.Or(next.FailoverTimeout, want.FailoverTimeout)
			}

			require.NoError(t, d.UpdateFramework(next))
			require.Equal(t, want, d.Framework())
			if random.IntN(2) == 0 {
				continue // the next update follows before the answer
			}

			time.Sleep(time.Second)
			var atMaster msg.FrameworkInfo
			require.NoError(t, c.Master().Do(t.Context(), func(m *master.Machine) { atMaster = m.Frameworks()[0].Info }))
			require.ElementsMatch(t, want.Roles, atMaster.Roles)
			require.Equal(t, want.FailoverTimeout, atMaster.FailoverTimeout)
			require.Equal(t, want, d.Framework())
		}
	})
}

func TestAMasterLogsItsRules(t *testing.T) {
	var logged bytes.Buffer
	lend := func(c *master.Config) { c.Allocator.Rules.Lend = time.Second }
	log := slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelDebug}))
	c, err := proffer.Start(proffer.Config{Adjust: lend}, host.WithLogger(log))
	require.NoError(t, err)
	require.NoError(t, c.Close())

	require.Contains(t, logged.String(), `rules="V2 with Lend=1s"`)
}
