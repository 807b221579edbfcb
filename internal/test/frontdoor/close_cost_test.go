package frontdoor_test

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/test/long"
)

// bytesOfClose returns what Close allocates for each of so many agents.
func bytesOfClose(t *testing.T, agents int) uint64 {
	var before, after runtime.MemStats
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		for i := range agents {
			addAgent(t, c, fmt.Sprint("agent-", i))
		}

		runtime.ReadMemStats(&before)
		require.NoError(t, c.Close())
		runtime.ReadMemStats(&after)
	})
	return (after.TotalAlloc - before.TotalAlloc) / uint64(agents)
}

func TestCloseCostsTheSameForEachOfManyAgents(t *testing.T) {
	long.OnlyOrRace(t, "needs hundreds of agents")
	each := bytesOfClose(t, long.Or(t, 3000, 300))
	t.Logf("%d bytes for each agent", each)
	require.Less(t, each, uint64(20<<10))
}
