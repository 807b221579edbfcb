package offertest_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

// byRack offers the agents rack by rack, so that tasks of one framework are near each other.
type byRack struct{}

func (byRack) Plan(c *offer.Cycle) {
	rack := func(g offer.Agent) string {
		a, _ := g.Attributes().First("rack")
		return a.Raw()
	}
	agents := slices.Collect(c.Agents())
	slices.SortStableFunc(agents, func(x, y offer.Agent) int { return strings.Compare(rack(x), rack(y)) })
	for _, g := range agents {
		c.FillGuarantees(g)
	}
	for _, g := range agents {
		c.ShareOut(g)
	}
}

func TestByRack(t *testing.T) {
	offertest.CheckPolicyOn(t, func() offer.Policy { return byRack{} },
		offertest.Machines(3, "cpus:8;mem:8192", "rack:a"), offertest.Machines(2, "cpus:16;mem:8192", "rack:b;spot:yes"),
		offertest.Teams("prod", "dev"))
}

func TestByRackOnInventedClusters(t *testing.T) {
	long.Only(t, "repeats TestByRack on other clusters")
	offertest.CheckPolicy(t, func() offer.Policy { return byRack{} })
}

func TestByRackWeights(t *testing.T) {
	offertest.CheckWeights(t, func() offer.Config { return offer.Config{Policy: byRack{}} })
}
