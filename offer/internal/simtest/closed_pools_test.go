package simtest_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/shortcuts"
	"github.com/proffer-go/proffer/role"
)

// besideIdlePools plays busy roles beside two guarantees with overlapping pools, which are mostly unused. It returns the busy cpus of all
// agents over time, and how often the guarantees have refused a client an agent.
func besideIdlePools(t *testing.T, seed uint64, skips bool) (history [][]int, refusals uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	pools := offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool {
		digit := lastByte(g.ID())
		switch r {
		case "low":
			return digit < '6'
		case "high":
			return '3' < digit && digit < '9'
		}
		return true
	}}

	l := rankedLab(t, offer.Config{Seed: seed, Policy: pools}, 30)
	if !skips {
		shortcuts.Disable(l.a)
	}

	l.guarantee("low", 45+random.IntN(15))
	l.guarantee("high", 45+random.IntN(15))
	for i := range 3 {
		l.joinSilently("", role.Name(fmt.Sprint("guest", i)), l.jobs(1000, 1, time.Minute))
	}

	for range 3 {
		l.join("", "low/anywhere", l.jobs(1+random.IntN(5), 1+random.IntN(3), time.Minute))
		l.run(20 * time.Second)
		history = append(history, l.busyAgents())
	}

	return history, l.a.Metrics().WhyNot[offer.GateHeadroom]
}

func TestClientsSkipClosedPools(t *testing.T) {
	var withSkips, withoutSkips uint64

	for seed := range long.Seeds(t, long.Or(t, 20, 1)) {
		want, all := besideIdlePools(t, seed, false)
		got, few := besideIdlePools(t, seed, true)
		require.Equal(t, want, got, "seed %d", seed)

		withoutSkips += all
		withSkips += few
	}

	require.Less(t, 2*withSkips, withoutSkips)
}
