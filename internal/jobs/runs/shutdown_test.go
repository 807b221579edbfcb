package runs_test

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

// A daemon ends its master first. On a busy machine, the Host notices that before it is told to end.
func TestEndOfTheMasterIsNoFailureOfTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running sync.WaitGroup
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		links := stream.New(nil)
		node, err := host.OpenMaster(ctx, links, master.Config{})
		require.NoError(t, err)
		running.Go(func() { _ = node.Run(ctx) })
		synctest.Wait()
		require.True(t, node.Leading())

		var log strings.Builder
		h := &runs.Host{Master: node, Network: links, Node: host.DefaultMaster}
		h.Log = slog.New(slog.NewTextHandler(&log, nil))
		h.OpenStore = func() (registry.Store, error) { return registry.NewMemory(), nil }
		running.Go(func() { h.Run(ctx) })
		time.Sleep(time.Minute)

		require.NoError(t, node.Close())
		time.Sleep(time.Minute)
		cancel()
		running.Wait()
		require.Empty(t, log.String())
	})
}
