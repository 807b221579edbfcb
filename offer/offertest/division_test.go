package offertest_test

import (
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func TestLoopIsFair(t *testing.T) {
	divide := func(free resource.Quantities, task map[role.Name]resource.Quantities, weights []role.Weight) map[role.Name]int {
		shares := drf.NewShares(free)
		for _, w := range weights {
			require.NoError(t, shares.SetWeight(w.Role, w.Weight))
		}

		started := map[role.Name]int{}
		for len(task) > 0 {
			team := slices.MinFunc(slices.Collect(maps.Keys(task)), shares.Compare)
			if !free.Contains(task[team]) {
				delete(task, team)
				continue
			}
			require.NoError(t, shares.Grant(team, task[team]))
			free = free.Sub(task[team])
			started[team]++
		}
		return started
	}
	offertest.CheckDivision(t, divide, offertest.Skip(offertest.ResourceMonotonicity)) // DRF lacks this property
}

type (
	roleTasks = map[role.Name]resource.Quantities
	division  = func(total resource.Quantities, task roleTasks, weights []role.Weight) map[role.Name]int
)

// byCost lets the role that has spent least per weight start the next task. It knows no tree of roles. costs gets the part of each
// resource that one task of each role needs, and returns the cost of these tasks.
func byCost(costs func(parts [][3]float64) []float64) division {
	return func(total resource.Quantities, task roleTasks, weights []role.Weight) map[role.Name]int {
		roles := slices.Sorted(maps.Keys(task))
		parts := make([][3]float64, len(roles))
		needs := make([][3]resource.Scalar, len(roles))
		var free [3]resource.Scalar
		for r, name := range []string{"cpus", "mem", "gpus"} {
			free[r] = total.Get(name)
			for i, team := range roles {
				needs[i][r] = task[team].Get(name)
				parts[i][r] = float64(needs[i][r]) / float64(max(free[r], 1))
			}
		}

		cost := costs(parts)
		for _, w := range weights {
			if i := slices.Index(roles, w.Role); i >= 0 {
				cost[i] /= w.Weight
			}
		}

		started := map[role.Name]int{}
		for i, count := range buyTasks(free, needs, cost) {
			started[roles[i]] = count
		}
		return started
	}
}

func buyTasks(free [3]resource.Scalar, needs [][3]resource.Scalar, cost []float64) []int {
	counts := make([]int, len(needs))
	spent := func(i int) float64 { return float64(counts[i]) * cost[i] }
	for {
		next := -1
		for i, need := range needs {
			fits := need[0] <= free[0] && need[1] <= free[1] && need[2] <= free[2]
			if fits && (next < 0 || spent(i) < spent(next)) {
				next = i
			}
		}
		if next < 0 {
			return counts
		}

		counts[next]++
		for r := range free {
			free[r] -= needs[next][r]
		}
	}
}

func byOwnCost(cost func(cpus, mem, gpus float64) float64) division {
	return byCost(func(parts [][3]float64) (costs []float64) {
		for _, p := range parts {
			costs = append(costs, cost(p[0], p[1], p[2]))
		}
		return costs
	})
}

// atMarketPrices returns the costs of CEEI. It moves each price to the part of all money that the roles spend on that resource.
func atMarketPrices(parts [][3]float64) []float64 {
	price := [3]float64{1, 1, 1}
	costs := make([]float64, len(parts))
	for range 2000 {
		var spent [3]float64
		for i, p := range parts {
			costs[i] = price[0]*p[0] + price[1]*p[1] + price[2]*p[2]
			for r := range spent {
				spent[r] += price[r] * p[r] / costs[i]
			}
		}
		for r := range price {
			price[r] = max(spent[r], 1e-9)
		}
	}
	return costs
}

var flatDRF = byOwnCost(func(cpus, mem, gpus float64) float64 { return max(cpus, mem, gpus) })

func divisionReports(t *testing.T, divide division, except ...offertest.Property) []string {
	r := &recorder{}
	offertest.CheckDivision(r, divide, except...)
	t.Log(strings.Join(r.reports, "\n\n"))
	return r.reports
}

// For DRF, asset fairness and CEEI, this is the table of the DRF paper.
//
// docs/policies.md §2
func TestDivisionsLackTheKnownProperties(t *testing.T) {
	for name, x := range map[string]struct {
		divide division
		lacks  []offertest.Property
	}{
		"DRF": {flatDRF, []offertest.Property{offertest.ResourceMonotonicity}},
		"asset fairness": {
			byOwnCost(func(cpus, mem, gpus float64) float64 { return cpus + mem + gpus }),
			[]offertest.Property{offertest.SharingIncentive, offertest.BottleneckFairness, offertest.ResourceMonotonicity},
		},
		"CEEI": {
			byCost(atMarketPrices),
			[]offertest.Property{offertest.StrategyProofness, offertest.PopulationMonotonicity, offertest.ResourceMonotonicity},
		},
		"strict priority": { // nobody spends anything, so the first name always wins
			byOwnCost(func(_, _, _ float64) float64 { return 0 }),
			[]offertest.Property{
				offertest.SharingIncentive, offertest.EnvyFreeness, offertest.BottleneckFairness, offertest.ResourceMonotonicity, "weights",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var lacks []offertest.Property
			for _, report := range divisionReports(t, x.divide, "sub-roles") {
				property, _, _ := strings.Cut(report, ":")
				lacks = append(lacks, offertest.Property(property))
			}
			require.ElementsMatch(t, x.lacks, lacks)
		})
	}
}

// A mistake that only one group of cases shows is reported with the name of that group, and passes without the group.
//
// docs/policies.md §2
func TestGroupsOfCheckDivision(t *testing.T) {
	ignoresGPUs := byOwnCost(func(cpus, mem, _ float64) float64 { return max(cpus, mem) })
	ignoresWeights := func(total resource.Quantities, task roleTasks, _ []role.Weight) map[role.Name]int {
		return flatDRF(total, task, nil)
	}

	for _, x := range []struct {
		divide division
		group  offertest.Property
		also   offertest.Property // is always skipped
		shows  string
	}{
		{ignoresGPUs, "gpus", "sub-roles", `^sharing incentive: on a cluster of \d\d? cpus, \d\d? GB and \d\d? gpus\n`},
		{ignoresWeights, "weights", "gpus", `^weights: role b runs 24 tasks, but should run about 32\non a cluster of 48 cpus`},
		{flatDRF, "sub-roles", "gpus", `^weights: role eng runs 22 tasks, but should run about 30\n`},
	} {
		except := []offertest.Property{offertest.ResourceMonotonicity, x.also}
		reports := divisionReports(t, x.divide, except...)
		require.NotEmpty(t, reports)
		require.Regexp(t, x.shows, reports[0])
		require.Contains(t, reports[0], `add the argument offertest.Skip("`+string(x.group)+`")`)

		require.Empty(t, divisionReports(t, x.divide, append(except, x.group)...))
	}
}

// An impossible result or a panic ends the check with one report, about a small case.
func TestBadResultsOfADivision(t *testing.T) {
	const smallest = "\non a cluster of 2 cpus and 2 GB\n  role A has tasks of 1 cpu and 1 GB\n  role B has tasks of 1 cpu and 1 GB"
	type counts = map[role.Name]int

	for _, x := range []struct {
		spoil       func(total resource.Quantities, started counts)
		begins, has string
	}{
		{func(_ resource.Quantities, n counts) { n["B"]++ }, "starts more tasks than fit: map[A:1 B:2] leaves room for 1 task of role B", smallest},
		{func(_ resource.Quantities, n counts) { n["A"] = math.MaxInt }, "starts more tasks than fit", smallest},
		{func(_ resource.Quantities, n counts) { n["A"] = -1 }, "returns a negative number of tasks: map[A:-1 B:1]", smallest},
		{func(_ resource.Quantities, n counts) { n["web"] = 1 }, `returns tasks of an unknown role: map[A:1 B:1 web:1] has "web"`, smallest},
		{func(resource.Quantities, counts) { panic("planted") }, "panics: planted\n\t", smallest},
		{func(resource.Quantities, counts) { panic(errors.New("planted")) }, "panics: planted", "division_test.go:"},
		{func(total resource.Quantities, n counts) {
			if total.Get("gpus") > 0 {
				n["A"] += 1000
			}
		}, "starts more tasks than fit", "on a cluster of 2 cpus, 2 GB and 1 gpu\n"},
		{func(_ resource.Quantities, n counts) {
			if n["b"] > 0 {
				n["b"]++
			}
		}, "starts more tasks than fit", "on a cluster of 12 cpus and 12 GB\n"},
	} {
		reports := divisionReports(t, func(total resource.Quantities, task roleTasks, weights []role.Weight) counts {
			started := flatDRF(total, task, weights)
			x.spoil(total, started)
			return started
		}, offertest.ResourceMonotonicity)

		require.Len(t, reports, 1)
		require.True(t, strings.HasPrefix(reports[0], "offertest: divide "+x.begins), reports[0])
		require.Contains(t, reports[0], x.has)
	}
}

// No tasks at all are a possible result.
func TestADivisionThatStartsNothingIsInefficient(t *testing.T) {
	idle := func(resource.Quantities, roleTasks, []role.Weight) map[role.Name]int { return nil }
	reports := divisionReports(t, idle, append(others(fairnessProperties, offertest.ParetoEfficiency), "weights")...)

	require.Len(t, reports, 1)
	require.Contains(t, reports[0], "Pareto efficiency: on a cluster of 2 cpus and 2 GB\n")
}

func TestBadArgumentsOfCheckDivision(t *testing.T) {
	require.Equal(t, []string{"offertest: CheckDivision needs a function that divides a cluster, but got nil"}, divisionReports(t, nil))

	for _, unknown := range []offertest.Property{"gpu", offertest.Fair} {
		reports := divisionReports(t, flatDRF, unknown)
		require.Len(t, reports, 1)
		require.Contains(t, reports[0], `does not check "`+string(unknown)+`"; leave that argument out, or pass one of ["gpus" `)
	}
}
