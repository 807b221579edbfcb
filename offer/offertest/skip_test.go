package offertest_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// The policy lazy violates Conserving in this script.
const scriptWithOneAgent = `
	add-framework framework=f1 roles=a
	add-agent agent=a1 resources=cpus:4;mem:64
	advance for=1s`

func newLazy() offer.Policy { return lazy{} }

func TestSkippedPropertyIsLoggedAndNotChecked(t *testing.T) {
	checked := &fakeTest{}
	offertest.ReplayPolicy(checked, newLazy, scriptWithOneAgent)
	require.NotEmpty(t, checked.said)
	require.Empty(t, checked.logged)

	for _, argument := range []offertest.Property{offertest.Skip(offertest.Conserving), offertest.Conserving} {
		r := &fakeTest{}
		offertest.ReplayPolicy(r, newLazy, scriptWithOneAgent, argument)
		require.Empty(t, r.said)
		require.Equal(t, []string{"offertest: skipped, and not checked: work conservation."}, r.logged)
	}
}

func TestEachKindOfCheckLogsWhatItSkips(t *testing.T) {
	const ofThePaper = "sharing incentive, envy-freeness, strategy-proofness, Pareto efficiency, bottleneck fairness, " +
		"population monotonicity, resource monotonicity"
	idle := func(resource.Quantities, roleTasks, []role.Weight) map[role.Name]int { return nil }

	for want, check := range map[string]func(offertest.TB){
		"work conservation, undeclared": func(t offertest.TB) {
			offertest.CheckPolicyOn(t, newLazy, offertest.Machines(1, "cpus:4"), offertest.History(scriptWithOneAgent),
				offertest.Skip(offertest.Conserving), offertest.Skip("undeclared"))
		},
		ofThePaper: func(t offertest.TB) {
			offertest.CheckFairness(t, func() offer.Config { return offer.Config{} }, fairnessProperties...)
		},
		"weights, " + ofThePaper: func(t offertest.TB) {
			offertest.CheckDivision(t, idle, append([]offertest.Property{offertest.Skip("weights")}, fairnessProperties...)...)
		},
	} {
		r := &fakeTest{}
		check(r)
		require.Empty(t, r.said)
		require.Equal(t, []string{"offertest: skipped, and not checked: " + want + "."}, r.logged)
	}
}

// A user's fake test may embed a nil testing.TB, and so lack Logf.
func TestSkipNeedsNoLogf(t *testing.T) {
	require.NotPanics(t, func() {
		offertest.ReplayPolicy(withoutLogf{}, newLazy, scriptWithOneAgent, offertest.Skip(offertest.Conserving))
	})
}

type withoutLogf struct{ testing.TB }

func (withoutLogf) Helper() {}
