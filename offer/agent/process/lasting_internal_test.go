package process

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/stall"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

func TestFilesOfAnEndedContainerStayLongOnlyAfterAHang(t *testing.T) {
	const s = time.Second
	const end = time.Minute // of the container

	for name, c := range map[string]struct{ writeAt, writeTakes, stay time.Duration }{
		"slow write":        {writeAt: end, writeTakes: 4 * s, stay: 30 * s},
		"earlier hang":      {writeTakes: 50 * s, stay: 30 * s},
		"hang that is over": {writeAt: end + s, writeTakes: 20 * s, stay: 130 * s},
		"hang that goes on": {writeAt: end - 10*s, writeTakes: 59 * s, stay: 130 * s},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				options := Options{ExecutorEnv: func(agent.Start) []msg.EnvVar { return nil }}
				l, err := NewLasting(inproc.New(inproc.Config{}), Lasting{Dir: t.TempDir()}, options)
				require.NoError(t, err)
				require.NoError(t, l.makeDir("c"))

				go func() {
					time.Sleep(c.writeAt)
					defer stall.Watch(slog.New(slog.DiscardHandler), "checkpoint")()
					time.Sleep(c.writeTakes)
				}()

				time.Sleep(end)
				neverRuns := func(context.Context) (process, error) { return nil, ErrCommand }
				require.NoError(t, l.watch("c", true, func(host.Exit) {}, neverRuns))

				time.Sleep(c.stay - s)
				require.DirExists(t, l.lasting.dir("c"))
				time.Sleep(2 * s)
				require.NoDirExists(t, l.lasting.dir("c"))
			})
		})
	}
}
