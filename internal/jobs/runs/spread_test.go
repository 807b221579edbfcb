package runs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// With latency, the master allocates between a framework's subscription and its first hint.
func TestFirstServiceOfAnOwnerIsSpread(t *testing.T) {
	for seed := range long.Seeds(t, 10) {
		c := offertest.New(t, offertest.WithSeed(seed), offertest.WithRules(offer.DefaultRules(offer.V2)),
			offertest.WithAgents(3, "cpus:16;mem:1024"), offertest.WithLatency(5*time.Millisecond, 20*time.Millisecond))
		w := newWorld(t, c, seed)
		w.start()
		w.Advance(5 * time.Second)

		count := 3 + w.random.IntN(6)
		w.submit("ann", job("web", count, 1), restart)
		w.Advance(5 * time.Second)
		require.Len(t, w.Tasks(), count)

		used := map[msg.Node]bool{}
		for _, task := range w.Tasks() {
			used[task.Agent] = true
		}
		require.Greater(t, len(used), 1, "seed %d: all %d replicas share an agent", seed, count)
	}
}
