package quotatest_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/role/quota/quotatest"
)

// These tests hold that the advice of the reports and of the overview leads to the bug.

func TestAnEndlessLoopIsNotBlamedOnSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)

		hangsUnlessFull := after(func(total amounts, claims []claim) {
			var wanted float64
			for _, c := range claims {
				wanted += c.Demand["cpu"]
			}
			if wanted < total["cpu"] {
				<-release
			}
		})

		report := onlyReport(t, reportsOf(quotatest.ClusterCount, hangsUnlessFull, quotatest.Skip("weights")))
		require.Regexp(t, `^divide does not return`, report)
		require.NotContains(t, report, `"large"`)
	})
}

// A bug that depends on the order of a map shows only in some calls. These bugs need two queues, and no feature.
func TestRareFailuresAreShrunkFully(t *testing.T) {
	for name, bug := range map[string]func([]claim){ // each case stands alone
		"another result": slices.Reverse[[]claim],
		"a panic":        func([]claim) { panic("no") },
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range long.Seeds(t, long.Or(t, 40, 4)) {
				random := rand.New(rand.NewPCG(seed, 0))
				const enough = 1000 // clusters; a hundred can miss the bug by luck
				reports := reportsOf(enough, func(total amounts, claims []claim) result {
					if len(claims) > 1 && random.IntN(24) == 0 {
						bug(claims)
					}
					return scheduler{isWhole: true}.divide(total, claims)
				}, flat)

				require.Regexp(t, `On a cluster of [01] cpu:\n(.*: weight 1,.*\n){2}To repeat`, onlyReport(t, reports), "seed %d", seed)
			}
		})
	}
}

func TestGuaranteesOrLimitsAsWeights(t *testing.T) {
	for _, c := range []struct {
		name     string
		weightOf func(claim) float64
		derive   func(total float64, claims []claim)
	}{
		{"guarantees", func(c claim) float64 { return c.Guarantee["cpu"] }, deriveGuarantees},
		{"limits", func(c claim) float64 { return c.Limit["cpu"] }, deriveLimits},
	} {
		t.Run(c.name, func(t *testing.T) {
			divide := after(func(_ amounts, claims []claim) {
				for i := range claims {
					claims[i].Weight = cmp.Or(c.weightOf(claims[i]), 1)
				}
			})
			adapted := func(divide divideFunc) divideFunc {
				return func(total amounts, claims []claim) result {
					c.derive(total["cpu"], claims)
					return divide(total, claims)
				}
			}
			reportsWithout := func(divide divideFunc, names ...string) []string {
				return reportsOf(clusters(t), divide, quotatest.Skip("several resources"), quotatest.Skip(names...))
			}

			require.Regexp(t, `^fairness: `, onlyReport(t, reportsWithout(divide, "weights")), "the false report")
			require.Empty(t, reportsWithout(divide, "weights", "fairness"))
			require.Empty(t, reportsWithout(adapted(divide), "guarantees", "limits", "zero weights"))

			unfair := adapted(scheduler{bug: noWeights}.divide)
			require.Regexp(t, `^fairness: `, onlyReport(t, reportsWithout(unfair, "guarantees", "limits", "zero weights")))
		})
	}
}

func deriveLimits(total float64, claims []claim) {
	for _, c := range claims {
		c.Limit["cpu"] = c.Weight * total
	}
}

func deriveGuarantees(total float64, claims []claim) {
	weightBelow := map[string]float64{}
	for _, c := range claims {
		weightBelow[c.Parent] += c.Weight
	}

	guarantees := map[string]float64{"": total}
	for _, c := range claims {
		guarantees[c.Name] = c.Weight / weightBelow[c.Parent] * guarantees[c.Parent]
		c.Guarantee["cpu"] = guarantees[c.Name]
	}
}
