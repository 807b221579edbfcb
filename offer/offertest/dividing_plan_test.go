package offertest_test

import (
	"cmp"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// dividingPlan divides an agent among the hinted tasks, the lowest share first. Only then does it grant, in the order of names.
type dividingPlan func(held, total resource.Quantities) (share float64)

func (share dividingPlan) Plan(c *offer.Cycle) {
	fillAll(c)
	for g := range c.Agents() {
		clients := slices.SortedFunc(c.Clients(g), func(x, y offer.Client) int { return cmp.Compare(x.Framework(), y.Framework()) })
		for i, part := range share.divide(g, clients) {
			c.Grant(g, clients[i], offer.Want{Scalars: part})
		}
		c.ShareOut(g)
	}
}

func (share dividingPlan) divide(g offer.Agent, clients []offer.Client) []resource.Quantities {
	parts, tasks := make([]resource.Quantities, len(clients)), make([]int, len(clients))
	free, total := g.Free().Quantities(), g.Total().Quantities()
	for {
		shares := map[int]float64{} // of the clients whose next task fits
		for i, cl := range clients {
			if hint, _ := cl.Hint(); tasks[i] < hint.Count && free.Contains(hint.Unit) {
				shares[i] = share(cl.Held().Add(parts[i]), total)
			}
		}
		if len(shares) == 0 {
			return parts
		}

		next := slices.MinFunc(slices.Sorted(maps.Keys(shares)), func(i, j int) int { return cmp.Compare(shares[i], shares[j]) })
		parts[next] = parts[next].Add(hintedTask(clients[next]))
		free = free.Sub(hintedTask(clients[next]))
		tasks[next]++
	}
}

func largerShare(held, total resource.Quantities) float64 {
	return max(partOf("cpus", held, total), partOf("mem", held, total))
}

func bothShares(held, total resource.Quantities) float64 {
	return partOf("cpus", held, total) + partOf("mem", held, total)
}

func TestDRFMayGrantInAnyOrder(t *testing.T) {
	offertest.CheckFairness(t, always(offer.Config{Policy: dividingPlan(largerShare)}), others(fairnessProperties, offertest.SharingIncentive)...)
}

func TestDividingPlansGetThePapersVerdicts(t *testing.T) {
	long.Only(t, "searches for all properties")
	lacks := func(policy dividingPlan) (violated []offertest.Property) {
		verdicts, err := offertest.Fairness("", always(offer.Config{Rules: offer.DefaultRules(offer.V2), Policy: policy}))
		require.NoError(t, err)

		for _, v := range verdicts {
			if !v.Holds {
				violated = append(violated, v.Property)
			}
		}
		return violated
	}

	require.Equal(t, []offertest.Property{offertest.ResourceMonotonicity}, lacks(largerShare))
	require.Equal(t, []offertest.Property{offertest.SharingIncentive, offertest.BottleneckFairness, offertest.ResourceMonotonicity}, lacks(bothShares))
}
