package offertest_test

import (
	"flag"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

// cleanestFirst offers the agents with the lowest attribute carbon first.
func cleanestFirst() offer.Policy {
	return offer.Ranking{Cost: func(g offer.Agent) float64 {
		carbon, _ := g.Attributes().First("carbon")
		return carbon.Scalar.Float()
	}}
}

// docs/policies.md: a check of a policy works inside rapid.Check.
func TestOnRandomMachines(t *testing.T) {
	checks := flag.Lookup("rapid.checks").Value
	before := checks.String()
	t.Cleanup(func() { require.NoError(t, checks.Set(before)) })
	require.NoError(t, checks.Set("1")) // each case is a whole check

	rapid.Check(t, func(t *rapid.T) {
		carbon := fmt.Sprint("carbon:", rapid.IntRange(0, 900).Draw(t, "carbon"))
		offertest.CheckPolicyOn(t, cleanestFirst, offertest.Teams("prod", "dev"),
			offertest.Machines(1, "cpus:2", carbon), offertest.Machines(1, "cpus:2", "carbon:300"))
	})
}
