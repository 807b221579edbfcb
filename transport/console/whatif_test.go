package console

import (
	"net/url"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// A question runs the allocator twice over all agents. Events and the viewer's other tabs need the feed meanwhile.
func TestFeedGoesOnDuringAQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var watched atomic.Pointer[feed]
		var whileFree, whileLocked atomic.Int64

		share := func(held, total resource.Quantities) float64 {
			switch f := watched.Load(); {
			case f == nil:
			case f.mu.TryLock():
				f.mu.Unlock()
				whileFree.Add(1)
			default:
				whileLocked.Add(1)
			}
			return held.Get("cpus").Float()
		}

		l := startLab(t, master.Config{Allocator: offer.Config{Share: share}}, Options{}, "cpus:4;mem:1024")
		l.submit("first", "cpus:4;mem:32", true, msg.CommandInfo{Value: "work"})
		l.submit("second", "cpus:4;mem:32", true, msg.CommandInfo{Value: "work"})

		f, err := l.watch("")
		require.NoError(t, err)
		defer l.leave(f)
		require.NoError(t, f.await(t.Context()))
		synctest.Wait()

		watched.Store(f)
		answer, err := f.whatIf(t.Context(), url.Values{"change": {"agent"}, "resources": {"cpus:4;mem:1024"}})
		watched.Store(nil)

		require.NoError(t, err)
		require.Equal(t, 1, answer.Offers.Total)
		require.Positive(t, whileFree.Load())
		require.Zero(t, whileLocked.Load())
	})
}
