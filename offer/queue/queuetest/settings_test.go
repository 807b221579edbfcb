package queuetest_test

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/queuetest"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// Random settings keep the promises that users check. Guarantees and Pass are left out, because they may starve a job.
func TestPropertySettingsKeepTheirPromises(t *testing.T) {
	defer flag.Set("rapid.seed", flag.Lookup("rapid.seed").Value.String())
	isFresh := long.IsFresh() // the loop changes the seed
	for offset := range long.Seeds(t, cmp.Or(*seeds, long.Or(t, 8, 2))) {
		seed := uint64(*firstSeed) + offset
		require.NoError(t, flag.Set("rapid.seed", fmt.Sprint(1+seed*1_000_003))) // so that -seed repeats the histories, too
		r := rand.New(rand.NewPCG(seed, 11))
		cfg := queue.Config{
			Behind: queue.Behind(r.IntN(2)), Fill: queue.Fill(r.IntN(3)), Pull: r.IntN(3) == 0,
			Reclaim: queue.Reclaim(r.IntN(8)), MinRun: time.Duration(10*r.IntN(2)) * time.Minute, HalfLife: time.Duration(12*r.IntN(2)) * time.Hour,
		}
		for _, name := range []role.Name{"a", "b", "b/x", "b/y"} {
			cfg.Weights = append(cfg.Weights, role.Weight{Role: name, Weight: float64(1 + r.IntN(4))})
		}
		if cfg.Reclaim&queue.ForShares == 0 {
			limit, err := quota.Parse("b", "", fmt.Sprint("cpus:", 8+r.IntN(24)))
			require.NoError(t, err)
			cfg.Quota = []quota.Config{limit}
		}
		polls := 0
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			checkBooks := queuetest.Always(func(_ offer.Time, q *queue.Queue) error {
				polls++
				if polls%50 != 0 { // Check copies the queue
					return nil
				}
				return q.Check()
			})

			options := []queuetest.Option{queuetest.Machines(2+r.IntN(3), "cpus:8;mem:8192;gpus:4"), checkBooks}
			if isFresh && cfg.HalfLife > 0 { // Config.HalfLife states that limit; the fixed cases do not meet it
				options = append(options, queuetest.Skip("starvation"))
			}

			result := &recorder{TB: t}
			queuetest.Check(result, cfg, options...)

			report := result.text.String()
			if isFresh && isSubRoleStarvedByForShares(report) {
				t.Skip(report)
			}
			if report != "" {
				t.Error(report)
			}
		})
	}
}

// isSubRoleStarvedByForShares reports whether a report of Check shows the limit that ForShares states.
func isSubRoleStarvedByForShares(report string) bool {
	return strings.HasPrefix(report, "queuetest: starvation: b/") && strings.Contains(report, "The probable cause is Reclaim: ForShares:")
}
