package offertest_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

// A policyBug is a policy that only some added histories find. With bug false it is the corrected twin.
type policyBug struct {
	name      string
	histories offertest.Property
	says      string
	options   []offertest.PolicyOption
	policy    func(bug bool) offer.Policy
}

// check plays only one random history, so that luck finds nothing.
func (b policyBug) check(t *testing.T, bug bool, more ...offertest.PolicyOption) []string {
	return recordCheck(t, "1", func(r *recorder) {
		offertest.CheckPolicyOn(r, func() offer.Policy { return b.policy(bug) }, slices.Concat(b.options, more)...)
	}).reports
}

func with(options ...offertest.PolicyOption) []offertest.PolicyOption { return options }

func cpuLoad(g offer.Agent) float64 {
	return 1 - g.Free().Quantity("cpus").Float()/g.Total().Quantity("cpus").Float()
}

// remembering returns f with a cache that knows agents only by their ids.
func remembering[T any](bug bool, f func(offer.Agent) T) func(offer.Agent) T {
	cache := map[offer.AgentID]T{}
	return func(g offer.Agent) T {
		if _, known := cache[g.ID()]; !known || !bug {
			cache[g.ID()] = f(g)
		}
		return cache[g.ID()]
	}
}

var (
	spotOrNot = with(offertest.Teams("prod", "dev"), offertest.Machines(1, "cpus:2"), offertest.Machines(1, "cpus:2", "spot:yes"))
	twoRacks  = with(offertest.Teams("eng/web", "eng/db"), offertest.Machines(1, "cpus:2", "rack:a-1"), offertest.Machines(1, "cpus:2", "rack:b-2"))

	devYieldsToProd = offertest.EachOffer(func(d offertest.Decision) error {
		if d.Role == "dev" && d.Waited("prod") > 3*time.Minute {
			return errors.New("dev is served while prod waits")
		}
		return nil
	})
)

var policyBugs = []policyBug{
	{name: "a load is rounded down", histories: "unequal-loads", says: "is less loaded",
		options: with(offertest.Machines(3, "cpus:8"), offertest.EachOffer(leastLoadedFirst)),
		policy: func(bug bool) offer.Policy {
			return offer.Ranking{Cost: func(g offer.Agent) float64 {
				if bug && cpuLoad(g) < 0.5 {
					return 0
				}
				return cpuLoad(g)
			}}
		}},
	{name: "a load is cached", histories: "unequal-loads", says: "is less loaded",
		options: with(offertest.Machines(3, "cpus:8"), offertest.EachOffer(leastLoadedFirst)),
		policy:  func(bug bool) offer.Policy { return offer.Ranking{Cost: remembering(bug, cpuLoad)} }},

	{name: "a label is cached", histories: "changed-machines", says: "it must not depend on earlier calls", options: spotOrNot,
		policy: func(bug bool) offer.Policy {
			spot := remembering(bug, isSpot)
			return offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool { return !spot(g) || r != "prod" }}
		}},
	{name: "a price is cached", histories: "changed-machines", says: "is cheaper",
		options: with(offertest.Machines(1, "cpus:2", "price:1"), offertest.Machines(1, "cpus:4", "price:2"), noneCheaper),
		policy:  func(bug bool) offer.Policy { return offer.Ranking{Cost: remembering(bug, priceOf)} }},

	{name: "a priority is misspelled", histories: "head-start", says: "dev is served while prod waits",
		options: append(with(devYieldsToProd), spotOrNot...),
		policy: func(bug bool) offer.Policy {
			levels := map[role.Name]int{"prod": 1}
			if bug {
				levels = map[role.Name]int{"production": 1}
			}
			return offer.Ranking{Priority: func(_ offer.FrameworkID, r role.Name) int { return levels[r] }}
		}},

	{name: "every machine has a rack", histories: "undeclared", says: "panic", options: twoRacks, policy: func(bug bool) offer.Policy {
		return offer.Ranking{Cost: func(g offer.Agent) float64 {
			if rack, found := g.Attributes().First("rack"); found || bug {
				return float64(rack.Text[0])
			}
			return 0
		}}
	}},
	{name: "every rack has a number", histories: "undeclared", says: "rack=undeclared", options: twoRacks, policy: func(bug bool) offer.Policy {
		return offer.Ranking{Cost: func(g offer.Agent) float64 {
			rack, found := g.Attributes().First("rack")
			if parts := strings.Split(rack.Text, "-"); len(parts) > 1 || bug && found {
				return float64(len(parts[1]))
			}
			return 0
		}}
	}},
	{name: "every team has a budget", histories: "undeclared", says: "panic", options: twoRacks, policy: func(bug bool) offer.Policy {
		budgets := map[role.Name]*int{"eng/web": new(2), "eng/db": new(1)}
		return offer.Ranking{Priority: func(_ offer.FrameworkID, r role.Name) int {
			if budgets[r] == nil && !bug {
				return 0
			}
			return *budgets[r]
		}}
	}},
}

// Each bug is found by its histories, and by no others. The report explains them, and names the switch. The twin passes.
//
// docs/policies.md §1
func TestCheckPolicyOnAddsHistories(t *testing.T) {
	for _, b := range policyBugs {
		t.Run(b.name, func(t *testing.T) {
			long.Unless(t, b.name, "a label is cached")
			reports := b.check(t, true)
			require.Len(t, reports, 1)
			require.Contains(t, reports[0], b.says)
			require.Contains(t, reports[0], fmt.Sprintf("\nTo leave such histories out, add the argument offertest.Skip(%q).", b.histories))

			again := offertest.History(strings.Split(reports[0], "`")[1])
			require.Len(t, b.check(t, true, again), 1)
			require.Empty(t, b.check(t, false, again))

			t.Run("whole checks", func(t *testing.T) {
				long.Only(t, "makes two more checks")
				require.Empty(t, b.check(t, true, b.histories))
				require.Empty(t, b.check(t, false))
			})
		})
	}
}

// Allow must depend only on the role, and on what describes the agent.
//
// docs/policies.md §1
func TestAllowWithAMemoryIsNotDeterministic(t *testing.T) {
	const script = `
		add-agent agent=m1 resources=cpus:2 attributes=spot:yes
		add-framework framework=f1 roles=dev
		add-framework framework=f2 roles=prod
		decline`
	isRight := func(r role.Name, g offer.Agent) bool { return !isSpot(g) || r != "prod" }

	for name, x := range map[string]struct {
		key       func(role.Name, offer.Agent) string // of a cache
		isCorrect bool
	}{
		"by agent":      {key: func(_ role.Name, g offer.Agent) string { return string(g.ID()) }},
		"by all inputs": {key: func(r role.Name, g offer.Agent) string { return fmt.Sprint(r, g.Attributes()) }, isCorrect: true},
	} {
		cached := func() offer.Policy {
			answers := map[string]bool{}
			return &offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool {
				if _, known := answers[x.key(r, g)]; !known {
					answers[x.key(r, g)] = isRight(r, g)
				}
				return answers[x.key(r, g)]
			}}
		}

		r := &recorder{}
		offertest.ReplayPolicy(r, cached, script)
		require.Equal(t, x.isCorrect, r.said(offertest.Deterministic) == 0, name)
		offertest.ReplayPolicy(t, cached, script, offertest.Deterministic)
	}
}

// Equal teams may be meant to be equal. No priority could satisfy these properties after a head start, so they get none.
func TestCheckPolicyOnGivesEqualTeamsNoHeadStart(t *testing.T) {
	long.Only(t, "is one of many whole checks")
	equal := offer.Ranking{Priority: func(offer.FrameworkID, role.Name) int { return 0 }}
	other := map[role.Name]role.Name{"prod": "dev", "dev": "prod"}

	for _, waiting := range []func(offertest.Decision) role.Name{
		func(offertest.Decision) role.Name { return "prod" },
		func(d offertest.Decision) role.Name { return other[d.Role] },
	} {
		nobodyStarves := offertest.EachOffer(func(d offertest.Decision) error {
			require.Less(t, d.Waited(waiting(d)), 3*time.Minute)
			return nil
		})
		offertest.CheckPolicyOn(t, func() offer.Policy { return equal }, append(with(nobodyStarves), spotOrNot...)...)
	}
	require.Empty(t, checkOn(t, nil, append(with(devYieldsToProd), spotOrNot...)...).reports, "the policy has no priorities")
}

// A policy that is too strict passes, but the log shows it.
//
// docs/policies.md §1
func TestCheckPolicyOnLogsUnusedMachines(t *testing.T) {
	long.Only(t, "plays all fixed histories")
	logOf := func(p offer.Policy) string {
		l := &logbook{}
		require.Empty(t, recordCheck(t, "1", func(r *recorder) {
			l.recorder = r
			offertest.CheckPolicyOn(l, func() offer.Policy { return p }, spotOrNot...)
		}).reports)
		return l.text
	}
	const prod, dev = `team prod was never offered Machines(1, "cpus:2", "spot:yes");`, `team dev was never offered Machines(1, "cpus:2", "spot:yes");`

	log := logOf(offer.Ranking{Allow: func(_ role.Name, g offer.Agent) bool { return !isSpot(g) }})
	require.Contains(t, log, prod)
	require.Contains(t, log, dev)

	log = logOf(noProdOnSpot())
	require.Contains(t, log, prod)
	require.NotContains(t, log, "team dev")
}
