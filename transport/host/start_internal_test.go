package host

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

type unusedPort struct{ transport.Port }

func (unusedPort) Close() error { return nil }

// Close waits for a fetch, so it must cancel one that begins at the same moment. The test tries many times to hit that moment.
func TestEndCancelsWorkThatHasJustBegun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 5000 {
			n := &AgentNode{node: newNode(options{}, nil), preparing: map[msg.ContainerID]context.CancelFunc{}}
			n.port = unusedPort{}

			var isWorking atomic.Bool
			go n.prepare(agent.Start{}, func(agent.Start, error) {}, func(ctx context.Context) error {
				isWorking.Store(true)
				defer isWorking.Store(false)

				select {
				case <-ctx.Done():
				case <-t.Context().Done():
				}
				return nil
			})

			runtime.Gosched()
			n.end(nil)
			synctest.Wait()
			require.False(t, isWorking.Load(), "Close would wait for ever")
		}
	})
}
