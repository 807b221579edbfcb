package offertest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

func searchOf(cfg offer.Config) *search {
	return &search{newConfig: func() offer.Config { return cfg }, known: make(map[market]taskCounts)}
}

func sumOfShares(held, total resource.Quantities) (sum float64) {
	for name, q := range held.All() {
		sum += float64(q) / float64(total.Get(name))
	}
	return sum
}

// The allocator gives the numbers of the DRF paper, and the checks find its counter-examples in spite of the allowance.
//
// docs/policies.md §2
func TestCasesOfThePaper(t *testing.T) {
	drf, asset := searchOf(offer.Config{}), searchOf(offer.Config{Share: sumOfShares})
	m := market{total: size{30, 30}, users: 2, task: [3]size{{1, 3}, {1, 1}}}
	require.Equal(t, `on a cluster of 30 cpus and 30 GB
  user A, with tasks of 1 cpu and 3 GB, runs 6 tasks (6 cpus and 18 GB)
  user B, with tasks of 1 cpu and 1 GB, runs 12 tasks (12 cpus and 12 GB)
B should run 15 tasks: that is what fits into 1/2 of the cluster`, asset.sharingIncentive(m))
	require.Empty(t, drf.sharingIncentive(m))

	m = market{total: size{210, 210}, users: 2, task: [3]size{{3, 2}, {4, 1}}}
	require.Equal(t, taskCounts{30, 30}, asset.tasks(m))
	require.Equal(t, taskCounts{35, 26}, drf.tasks(m))
	require.Contains(t, asset.bottleneckFairness(m), "A should run 35 tasks")
	require.Empty(t, drf.bottleneckFairness(m))
}

// The allowance for whole tasks is large enough, and the search is: other seeds give the same verdicts.
//
// docs/policies.md §2
func TestVerdictsDoNotDependOnTheSeed(t *testing.T) {
	long.Only(t, "plays thousands of cases")
	for seed := range uint64(long.OrMore(t, 30, 3)) {
		drf, asset, markets := searchOf(offer.Config{}), searchOf(offer.Config{Share: sumOfShares}), randomMarkets(2+seed, searchedMarkets)
		for _, c := range fairnessChecks {
			text := drf.smallest(markets, func(m market) string { return c.check(drf, m) })
			require.Equal(t, c.property == ResourceMonotonicity, text != "", "seed %d, DRF, %s: %s", seed, c.property, text)
			if c.property != ResourceMonotonicity { // few cases show this for asset fairness
				text = asset.smallest(markets, func(m market) string { return c.check(asset, m) })
				require.Equal(t, c.property == SharingIncentive || c.property == BottleneckFairness, text != "", "seed %d, %s: %s", seed, c.property, text)
			}
		}
	}
}
