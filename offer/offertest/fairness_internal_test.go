package offertest

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

func searchOf(cfg offer.Config) *search {
	return newSearch(func(m market) (taskCounts, error) {
		return m.play(withHintsForPlans(func() offer.Config { return cfg }))
	})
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
B should run 15 tasks: that is what fits into 1/2 of the cluster`, m.tell(asset.tasks(m), asset.sharingIncentive(m).complaint))
	require.True(t, asset.sharingIncentive(m).counts())
	require.False(t, drf.sharingIncentive(m).counts())

	m = market{total: size{210, 210}, users: 2, task: [3]size{{3, 2}, {4, 1}}}
	require.Equal(t, taskCounts{30, 30}, asset.tasks(m))
	require.Equal(t, taskCounts{35, 26}, drf.tasks(m))
	require.Contains(t, asset.bottleneckFairness(m).complaint, "A should run 35 tasks")
	require.True(t, asset.bottleneckFairness(m).counts())
	require.False(t, drf.bottleneckFairness(m).counts())
}

// model plays a case without an allocator, which is a hundred times faster. The user with the lowest share starts the next task.
// oneTask returns the share of one task, given the parts of the cluster that the tasks of all users need.
func model(oneTask func(own [2]float64, all [][2]float64) float64) *search {
	return newSearch(func(m market) (got taskCounts, _ error) {
		var users []int
		var parts [][2]float64
		for i, t := range m.task[:m.users] {
			if userNames[i] != m.absent {
				users = append(users, i)
				parts = append(parts, [2]float64{float64(t[0]) / float64(m.total[0]), float64(t[1]) / float64(m.total[1])})
			}
		}
		var step [len(userNames)]float64
		for n, i := range users {
			step[i] = oneTask(parts[n], parts)
		}
		for free := m.total; ; {
			next := -1
			for _, i := range users {
				if m.task[i].fitsInto(free) > 0 && (next < 0 || float64(got[i])*step[i] < float64(got[next])*step[next]) {
					next = i
				}
			}
			if next < 0 {
				return got, nil
			}
			got[next]++
			free = free.plus(m.task[next].times(-1))
		}
	})
}

// marketCost is the cost of a task at the prices of CEEI, which it finds by bisection.
func marketCost(own [2]float64, all [][2]float64) float64 {
	low, high := 0.0, 1.0
	for range 30 {
		price, excess := (low+high)/2, 0.0 // the demand for cpus less that for memory
		for _, t := range all {
			excess += (t[0] - t[1]) / (price*t[0] + (1-price)*t[1])
		}
		if excess > 0 {
			low = price
		} else {
			high = price
		}
	}
	return low*own[0] + (1-low)*own[1]
}

// The allowance for whole tasks is large enough, and the search is strong enough: other seeds give the paper's table, too.
//
// docs/policies.md §2
func TestVerdictsDoNotDependOnTheSeed(t *testing.T) {
	for name, p := range map[string]struct {
		oneTask func([2]float64, [][2]float64) float64
		lacks   []Property
	}{
		"DRF":   {func(t [2]float64, _ [][2]float64) float64 { return max(t[0], t[1]) }, []Property{ResourceMonotonicity}},
		"asset": {func(t [2]float64, _ [][2]float64) float64 { return t[0] + t[1] }, []Property{SharingIncentive, BottleneckFairness, ResourceMonotonicity}},
		"CEEI":  {marketCost, []Property{StrategyProofness, PopulationMonotonicity, ResourceMonotonicity}},
	} {
		for seed := range long.Seeds(t, long.OrMore(t, 200, long.Or(t, 30, 1))) {
			s, markets := model(p.oneTask), randomMarkets(seed)
			for _, c := range fairnessChecks {
				text := s.counterexample(markets, func(m market) loss { return c.check(s, m) })
				if slices.Contains(p.lacks, c.property) != (text != "") {
					t.Errorf("seed %d, %s, %s: wrong verdict %q", seed, name, c.property, text)
				}
			}
		}
	}
}
