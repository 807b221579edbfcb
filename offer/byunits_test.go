package offer_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Weights 1:3 on three agents of 4 cpus give 3 and 9 cpus; whole agents would give 4 and 8.
func TestByUnitsGivesExactShares(t *testing.T) {
	rules := offer.DefaultRules(offer.V2)
	rules.Coalesce = 0
	a, err := offer.New(offer.Config{Rules: rules, Policy: offer.ByUnits()})
	require.NoError(t, err)
	require.NoError(t, a.SetWeights(0, []role.Weight{{Role: "b", Weight: 3}}))
	for _, id := range []offer.AgentID{"n1", "n2", "n3"} {
		require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: id, Total: resource.MustParse("cpus:4;mem:400")}))
	}
	unit, err := resource.ParseQuantities("cpus:1;mem:50")
	require.NoError(t, err)
	for _, r := range []role.Name{"a", "b"} {
		require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: offer.FrameworkID(r), Roles: []role.Name{r}}))
		require.NoError(t, a.SetHint(0, offer.FrameworkID(r), r, &offer.Hint{Unit: unit, Count: 100}))
	}
	var out offer.Batch
	a.Poll(0, &out)
	got := map[role.Name]resource.Resources{}
	for _, o := range out.Offers {
		got[o.Role] = got[o.Role].Add(o.Resources)
	}
	require.Equal(t, "cpus:3; mem:150", got["a"].String())
	require.Equal(t, "cpus:9; mem:450", got["b"].String())
	require.NoError(t, a.Check())
}

// idlePolicy is a policy that makes no offers.
type idlePolicy struct{}

func (idlePolicy) Plan(*offer.Cycle) {}

func TestAgentsThatAPolicyPassesOverAreCounted(t *testing.T) {
	rules := offer.DefaultRules(offer.V2)
	rules.Coalesce = 0
	a, err := offer.New(offer.Config{Rules: rules, Policy: idlePolicy{}})
	require.NoError(t, err)
	require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: "n", Total: resource.MustParse("cpus:4;mem:400")}))
	require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: "f", Roles: []role.Name{"a"}}))
	var out offer.Batch
	a.Poll(0, &out)
	require.Empty(t, out.Offers)
	require.EqualValues(t, 1, a.Metrics().Withheld[offer.GatePolicy-offer.GateHeld])
}
