package quotatest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/role/quota/quotatest"
)

func cpus(n float64) amounts { return amounts{"cpu": n} }

// Each case is at the edge of a property. The cluster has 1,000 CPUs.
func TestEdgesOfTheProperties(t *testing.T) {
	all := cpus(1000)
	busy := claim{Name: "b", Weight: 1, Demand: all}

	var (
		equal      = []claim{{Name: "a", Weight: 1, Demand: all}, busy}
		modest     = []claim{{Name: "a", Weight: 1, Demand: cpus(100)}, busy}
		alone      = []claim{{Name: "a", Weight: 1, Demand: cpus(100)}}
		limited    = []claim{{Name: "a", Weight: 1, Demand: all, Limit: cpus(100)}, busy}
		guaranteed = []claim{{Name: "a", Weight: 1, Demand: all, Guarantee: cpus(600)}, busy}
		idle       = []claim{{Name: "a", Weight: 1, Guarantee: cpus(600)}, busy}
		overbooked = []claim{{Name: "a", Weight: 1, Demand: all, Guarantee: cpus(1200)}, busy}
		weightless = []claim{{Name: "a", Demand: cpus(100)}, busy}
		parent     = []claim{{Name: "p", Weight: 1, Guarantee: cpus(600)}, {Name: "a", Parent: "p", Weight: 1, Demand: all}, busy}
	)

	for _, c := range []struct {
		name      string
		claims    []claim
		a, b      float64 // what they get
		tolerance float64
		violated  string
	}{
		{"rounding", equal, 502, 498, 0, ""},
		{"more than rounding", equal, 503, 497, 0, "fairness"},
		{"a tolerated skew", equal, 512, 488, 0.01, ""},
		{"more than the tolerated skew", equal, 513, 487, 0.01, "fairness"},

		{"less than a unit is idle", equal, 500, 499.5, 0, ""},
		{"a unit is idle", equal, 500, 499, 0, "no waste"},
		{"tolerated waste", equal, 495, 495, 0.01, ""},
		{"more than the tolerated waste", equal, 495, 494, 0.01, "no waste"},
		{"a gift that another queue could use", modest, 101, 899, 0, "no waste"},
		{"a gift that no queue could use", alone, 1000, 0, 0, ""},
		{"much is idle, but a tolerated amount is missing", alone, 90, 0, 0.01, ""},
		{"a rival is far ahead, but a tolerated amount is missing", modest, 90, 910, 0.01, ""},
		{"a rival is far ahead, and more is missing", modest, 89, 911, 0.01, "fairness"},

		{"floating-point noise", equal, 500, 500.0000001, 0, ""},
		{"no tolerance for capacity", equal, 500, 500.5, 0.01, "capacity"},
		{"no tolerance for limits", limited, 100.5, 899.5, 0.01, "limits"},
		{"no tolerance for guarantees", guaranteed, 599.5, 400.5, 0.01, "guarantees"},
		{"no tolerance for a parent's guarantee", parent, 599, 401, 0.01, "guarantees"},

		{"weights apply to whole amounts", guaranteed, 600, 400, 0, ""},
		{"weights apply above the guarantees", guaranteed, 800, 200, 0, ""},
		{"weights apply to neither", guaranteed, 803, 197, 0, "fairness"},
		{"a guarantee is lent", idle, 0, 1000, 0, ""},
		{"a guarantee stays idle", idle, 0, 400, 0, ""},
		{"more than a guarantee stays idle", idle, 0, 399, 0, "no waste"},

		{"an overbooked cluster keeps its promises", overbooked, 1200, 0, 0, ""},
		{"an overbooked cluster gives nothing", overbooked, 0, 0, 0, ""},
		{"an overbooked cluster exceeds its promises", overbooked, 1200, 1, 0, "capacity"},
		{"a weight of 0 gets nothing", weightless, 0, 1000, 0, ""},
		{"a weight of 0 excuses no other queue", weightless, 0, 899, 0, "no waste"},
	} {
		got := result{"a": cpus(c.a), "b": cpus(c.b)}
		require.Equal(t, c.violated, strings.Join(quotatest.Violated(all, c.claims, got, c.tolerance), ", "), c.name)
	}
}

func TestAParentWithoutAnAmountGetsWhatItsChildrenGet(t *testing.T) {
	claims := []claim{{Name: "p", Weight: 1, Limit: cpus(4)}, {Name: "a", Parent: "p", Weight: 1, Demand: cpus(9)}}

	require.Empty(t, quotatest.Violated(cpus(9), claims, result{"a": cpus(4)}, 0))
	require.Empty(t, quotatest.Violated(cpus(9), claims, result{"p": {}, "a": cpus(4)}, 0))
	require.Equal(t, []string{"limits"}, quotatest.Violated(cpus(9), claims, result{"a": cpus(5)}, 0))
	require.Equal(t, []string{"capacity"}, quotatest.Violated(cpus(9), claims, result{"p": cpus(3), "a": cpus(4)}, 0))
}

func TestWasteWithinAParentIsNoUnfairnessOfItsSibling(t *testing.T) {
	claims := []claim{
		{Name: "rich", Weight: 1, Demand: cpus(20)},
		{Name: "p", Weight: 1, Limit: cpus(4)},
		{Name: "a", Parent: "p", Weight: 1, Demand: cpus(20)},
	}

	require.Equal(t, []string{"no waste"}, quotatest.Violated(cpus(20), claims, result{"rich": cpus(16), "p": cpus(4), "a": cpus(3)}, 0))
	require.Equal(t, []string{"fairness"}, quotatest.Violated(cpus(20), claims, result{"rich": cpus(17), "p": cpus(3), "a": cpus(3)}, 0))
}
