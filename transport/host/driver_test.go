package host_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// Timers run on time and in order, also without a master, and never after Stop.
func TestTimersOfADriver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := inproc.NewLive(inproc.Config{})
		defer net.Close()
		n, err := host.OpenScheduler(t.Context(), net, framework.SchedulerConfig{Framework: msg.FrameworkInfo{Name: "f"}}, framework.NopScheduler{})
		require.NoError(t, err)
		d, start := n.Driver().(framework.HostDriver), time.Now()
		var ran []string
		after := func(wait time.Duration, name string) {
			d.After(wait, func() { ran = append(ran, name+" "+time.Since(start).String()) })
		}
		after(time.Hour, "late")
		after(time.Minute, "first")
		after(time.Minute, "second")
		after(-time.Second, "at once")
		d.After(time.Hour, func() { d.Stop(true) })
		after(time.Hour, "too late")
		require.NoError(t, n.Run(t.Context()))
		require.Equal(t, []string{"at once 0s", "first 1m0s", "second 1m0s", "late 1h0m0s"}, ran)
	})
}
