package offertest_test

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

func noProdOnSpot() offer.Policy {
	return offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool {
		_, spot := g.Attributes().First("spot")
		return !spot || r.Top() != "prod"
	}}
}

func TestOnlyProdAvoidsSpot(t *testing.T) {
	teams := []role.Name{"prod/web", "prod-tests", "dev"}
	offers := 0
	offertest.CheckPolicyOn(t, noProdOnSpot, offertest.Teams(teams...),
		offertest.Machines(2, "cpus:8;mem:8192"), offertest.Machines(2, "cpus:4;mem:4096", "spot:yes"),
		offertest.EachOffer(func(d offertest.Decision) error {
			offers++
			a := d.Allocator()
			for _, agent := range a.Agents() {
				for _, team := range teams {
					want := team.Top() != "prod" || d.Attribute(agent, "spot") == ""
					if got := a.Allows(team, agent); got != want { // too lax, or too strict
						return fmt.Errorf("%s may use %s: %t, want %t", team, agent, got, want)
					}
				}
			}
			return nil
		}))

	if offers == 0 {
		t.Error("the policy allows nothing")
	}
}

func priceOf(g offer.Agent) float64 {
	price, _ := strconv.ParseFloat(attributeOf(g, "price"), 64)
	return price
}

func prodTier(_ offer.FrameworkID, r role.Name) int { return strings.Count(string(r.Top()), "prod") }

var noneCheaper = offertest.EachOffer(func(d offertest.Decision) error {
	for _, g := range d.Alternatives() {
		if d.Attribute(g, "price") < d.Attribute(d.Agent, "price") {
			return fmt.Errorf("%s is cheaper", g)
		}
	}
	return nil
})

var prodIsServed = offertest.EachOffer(func(d offertest.Decision) error {
	if max(d.Waited("prod/web"), d.Waited("prod/db")) > 3*time.Minute {
		return errors.New("a team of prod starves")
	}
	return nil
})

func pricedSite(more ...offertest.PolicyOption) []offertest.PolicyOption {
	return append(more, offertest.Teams("prod/web", "prod/db", "dev"), offertest.Machines(2, "cpus:8;mem:8192", "price:5"),
		offertest.Machines(2, "cpus:4;mem:4096", "price:1;spot:yes"), offertest.Machines(1, "cpus:4;mem:4096", "price:3"))
}

// Rankings need no exception. -rapid.checks sets the number of histories on the first site, and -sites adds random ones.
func TestRankingsPass(t *testing.T) {
	long.Only(t, "checks many policies")
	just := func(p offer.Policy) func() offer.Policy { return func() offer.Policy { return p } }
	overlapping := func(r role.Name, g offer.Agent) bool { return crc32.ChecksumIEEE(fmt.Append(nil, r, g.ID()))%3 > 0 }
	for name, x := range map[string]struct {
		policy func() offer.Policy
		own    offertest.PolicyOption
	}{
		"packing":      {just(offer.Ranking{Cost: func(g offer.Agent) float64 { return g.Free().Quantity("cpus").Float() }}), nil},
		"least loaded": {just(offer.Ranking{Cost: func(g offer.Agent) float64 { return -g.Free().Quantity("mem").Float() }}), nil},
		"cheapest":     {just(offer.Ranking{Cost: priceOf}), noneCheaper},
		"tiers":        {just(offer.Ranking{Priority: prodTier}), prodIsServed},
		"pools":        {noProdOnSpot, nil},
		"overlapping":  {just(offer.Ranking{Allow: overlapping, Cost: func(offer.Agent) float64 { return math.NaN() }}), nil},
		"wrapped":      {each(offer.Ranking{Cost: priceOf, Priority: prodTier, Allow: noProdOnSpot().(offer.Ranking).Allow}.Plan), noneCheaper},
		"first come": {func() offer.Policy {
			n := 0
			return offer.Ranking{Priority: func(offer.FrameworkID, role.Name) int { n--; return n }}
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			offertest.CheckPolicyOn(t, x.policy, pricedSite(x.own)...)
			require.Empty(t, recordCheck(t, "10", func(r *recorder) {
				if name == "overlapping" || name == "first come" { // the others need the names of the site, or only sort
					offertest.CheckPolicy(r, x.policy)
				}
				for seed := range long.Seeds(t, *sites) {
					offertest.CheckPolicyOn(r, x.policy, randomSite(seed)...)
				}
			}).reports)
		})
	}
}

// Each own property is reported once, by a fixed script and so with any seed. Its history fails again, and passes with the right policy.
func TestOwnPropertiesFindMistakes(t *testing.T) {
	long.Only(t, "shrinks a contest")
	wrong := offer.Ranking{
		Cost:     func(g offer.Agent) float64 { return -priceOf(g) },
		Priority: func(_ offer.FrameworkID, r role.Name) int { return len(r) },
	}
	r := recordCheck(t, "1", func(r *recorder) {
		offertest.CheckPolicyOn(r, func() offer.Policy { return wrong }, pricedSite(noneCheaper, prodIsServed)...)
	})
	require.Len(t, r.reports, 2)
	for i, want := range []string{"is cheaper", "a team of prod starves"} {
		require.Regexp(t, "^offertest: your property: .*"+want, r.reports[i])
		require.Less(t, strings.Count(r.reports[i], "\n"), 30)
		again := pricedSite(noneCheaper, prodIsServed, offertest.History(strings.Split(r.reports[i], "`")[1]))
		require.Len(t, checkOn(t, wrong, again...).reports, 1)
		require.Empty(t, checkOn(t, offer.Ranking{Cost: priceOf, Priority: prodTier}, again...).reports)
	}
}

// The cycle keeps m2 for f2, and frees it again when f2 gets room on m1.
func TestRoomThatWasKeptIsNoAlternative(t *testing.T) {
	offertest.CheckPolicyOn(t, each(offer.Ranking{Cost: priceOf, Priority: prodTier}.Plan), pricedSite(noneCheaper, offertest.History(`
		pause
		add-agent agent=m1 resources=cpus:8;mem:8192 attributes=price:5
		add-agent agent=m2 resources=cpus:4;mem:4096 attributes=price:3
		add-framework framework=f3 roles=dev
		add-framework framework=f1 roles=prod/web
		add-framework framework=f2 roles=prod/db
		charge agent=m1 framework=f1 role=prod/web resources=cpus:1;mem:1024
		hint framework=f2 role=prod/db unit=cpus:4;mem:4096 n=7
		charge agent=m2 framework=f3 role=dev resources=cpus:1;mem:1024
		resume`))...)
}

// f2 gets all of m3 but the room of the task that has just ended. Then it is at its limit, so Explain does not mention that room.
func TestRoomOfAnEndedTaskIsNoAlternative(t *testing.T) {
	offertest.CheckPolicyOn(t, func() offer.Policy { return offer.Ranking{Cost: priceOf} }, pricedSite(noneCheaper, offertest.History(`
		add-agent agent=m1 resources=cpus:8;mem:8192 attributes=price:5
		add-agent agent=m2 resources=cpus:4;mem:4096 attributes=price:1
		add-agent agent=m3 resources=cpus:4;mem:4096 attributes=price:3
		add-framework framework=f1 roles=dev
		add-framework framework=f2 roles=dev
		charge agent=m3 framework=f1 role=dev resources=cpus:0.5;mem:512
		hint framework=f1 role=dev unit=cpus:1;mem:1024 n=1
		quota role=dev limit=cpus:4;mem:4096
		release
		quota role=dev limit=cpus:8;mem:8192`))...)
}

// logbook is a test that records what is logged.
type logbook struct {
	*recorder
	text string
}

func (l *logbook) Logf(format string, args ...any) { l.text += fmt.Sprintf(format, args...) }

func TestLossOfGangsIsOnlyLogged(t *testing.T) {
	long.Only(t, "plays all fixed histories")
	logOf := func(p offer.Policy) string {
		l := &logbook{}
		require.Empty(t, recordCheck(t, "1", func(r *recorder) {
			l.recorder = r
			offertest.CheckPolicyOn(l, each(p.Plan), offertest.Machines(2, "cpus:4;mem:4096"))
		}).reports)
		return l.text
	}
	require.Equal(t, 1, strings.Count(logOf(ranked{rank: fairRank}), "gangs can starve"))
	require.Empty(t, logOf(byRack{}))
}

// prod/web refuses m2, which prod may not use. It then meets its own guarantee on m1, with room that is held for prod.
func TestSubRoleMayHaveAWiderPoolThanItsParent(t *testing.T) {
	policy := offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool { return r != "prod" || g.ID() == "m1" }}
	offertest.ReplayPolicy(t, func() offer.Policy { return policy }, `
		add-agent agent=m2 resources=cpus:2;mem:2048
		add-framework framework=f1 roles=prod/web
		decline for=1m
		quota role=prod guarantee=cpus:2;mem:2048
		quota role=prod/web guarantee=cpus:1;mem:1024
		add-agent agent=m1 resources=cpus:1;mem:1024`)
}

// Room is kept for f1, whose task fits into the guarantee of prod. But that guarantee is all for prod/db, so f3 may have the room.
func TestKeptRoomYieldsToTheGuaranteeOfASibling(t *testing.T) {
	policy := offer.Ranking{Priority: func(f offer.FrameworkID, _ role.Name) int { return -int(f[1]) }}
	var offers []string
	record := offertest.EachOffer(func(d offertest.Decision) error {
		offers = append(offers, fmt.Sprint(d.Framework, ":", d.Resources.Quantity("cpus")))
		return nil
	})
	offertest.CheckPolicyOn(t, func() offer.Policy { return policy }, pricedSite(record, offertest.History(`
		add-framework framework=f1 roles=prod/web
		add-framework framework=f2 roles=dev
		add-framework framework=f3 roles=prod/db
		quota role=prod guarantee=cpus:4;mem:4096
		quota role=prod/db guarantee=cpus:4;mem:4096
		hint framework=f1 role=prod/web unit=cpus:2;mem:2048 n=1
		add-agent agent=m1 resources=cpus:8;mem:8192
		hint framework=f1 role=prod/web unit=cpus:2;mem:2048 n=7
		decline`))...)
	require.Equal(t, []string{"f3:4", "f1:2", "f2:2", "f3:4"}, offers)
}
