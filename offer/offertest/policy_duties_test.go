package offertest_test

import (
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

func fillAll(c *offer.Cycle) {
	for g := range c.Agents() {
		c.FillGuarantees(g)
	}
}

func shareAll(c *offer.Cycle) {
	for g := range c.Agents() {
		c.ShareOut(g)
	}
}

// grantAll offers each agent to the clients that serves accepts, in fair order. Those that have had their turn come last.
func grantAll(serves func(offer.Client) bool) planner {
	return func(c *offer.Cycle) {
		for g := range c.Agents() {
			for _, late := range []bool{false, true} {
				for cl := range c.Clients(g) {
					if serves(cl) && c.View(g, cl).HadTurn == late {
						c.Grant(g, cl, offer.Want{Whole: true})
					}
				}
			}
		}
	}
}

func everyone(offer.Client) bool { return true }

// inSteps returns a policy that follows several plans, one after the other.
func inSteps(plans ...planner) offer.Policy {
	return planner(func(c *offer.Cycle) {
		for _, plan := range plans {
			plan(c)
		}
	})
}

// onAgents returns a plan that applies a step to the agents that choose returns.
func onAgents(step func(*offer.Cycle, offer.Agent), choose func([]offer.Agent) []offer.Agent) planner {
	return func(c *offer.Cycle) {
		for _, g := range choose(slices.Collect(c.Agents())) {
			step(c, g)
		}
	}
}

func onlyFirst(agents []offer.Agent) []offer.Agent { return agents[:1] }

// withoutLast leaves out an agent only if there are several.
func withoutLast(agents []offer.Agent) []offer.Agent { return agents[:max(len(agents)-1, 1)] }

func shuffled(agents []offer.Agent) []offer.Agent {
	rand.Shuffle(len(agents), func(i, k int) { agents[i], agents[k] = agents[k], agents[i] })
	return agents
}

func throughAMap(agents []offer.Agent) []offer.Agent {
	byID := map[offer.AgentID]offer.Agent{}
	for _, g := range agents {
		byID[g.ID()] = g
	}
	return slices.Collect(maps.Values(byID))
}

func agentByAgent(c *offer.Cycle) {
	for g := range c.Agents() {
		c.FillGuarantees(g)
		c.ShareOut(g)
	}
}

func neverAsksAgain(c *offer.Cycle) {
	for g := range c.Agents() {
		for cl := range c.Clients(g) {
			if !c.View(g, cl).HadTurn {
				c.Grant(g, cl, offer.Want{Whole: true})
			}
		}
	}
}

func hasNoGang(cl offer.Client) bool {
	hint, _ := cl.Hint()
	return !slices.ContainsFunc(hint.Shapes, func(s offer.Shape) bool { return s.Members > 1 })
}

func hasNoLargeTask(cl offer.Client) bool {
	hint, _ := cl.Hint()
	return hint.Unit.Get("cpus").Float() < 4
}

func byName(cl offer.Client) float64 { return float64(cl.Framework()[1]) }

// neglect is a policy that neglects one duty.
type neglect struct {
	policy offer.Policy
	breaks offertest.Property
}

func neglects() map[string]neglect {
	fill, share := (*offer.Cycle).FillGuarantees, (*offer.Cycle).ShareOut
	mostFirst := func(cl offer.Client) float64 { return -cl.Share() }
	invertedWeight := func(cl offer.Client) float64 { return cl.Share() * cl.Weight() }

	return map[string]neglect{
		"only grants":                  {grantAll(everyone), offertest.Guarantees},
		"only shares out":              {planner(shareAll), offertest.Guarantees},
		"fills guarantees last":        {inSteps(shareAll, fillAll), offertest.Guarantees},
		"fills only the first agent":   {inSteps(onAgents(fill, onlyFirst), shareAll), offertest.Guarantees},
		"does not fill the last agent": {inSteps(onAgents(fill, withoutLast), shareAll), offertest.Guarantees},
		"fills agent by agent":         {planner(agentByAgent), offertest.Guarantees},

		"only fills guarantees":     {planner(fillAll), offertest.Conserving},
		"leaves out the last agent": {inSteps(fillAll, onAgents(share, withoutLast)), offertest.Conserving},
		"never asks again":          {inSteps(fillAll, neverAsksAgain), offertest.Conserving},
		"never starts a gang":       {inSteps(fillAll, grantAll(hasNoGang)), offertest.Conserving},
		"never starts a large task": {inSteps(fillAll, grantAll(hasNoLargeTask)), offertest.Conserving},

		"shuffles the agents":   {inSteps(fillAll, onAgents(share, shuffled)), offertest.Deterministic},
		"keeps agents in a map": {inSteps(fillAll, onAgents(share, throughAMap)), offertest.Deterministic},

		"ignores turns": {ranked{rank: fairRank, ignoreTurn: true}, offertest.Turns},

		"has a fixed order":        {ranked{rank: byName}, offertest.Fair},
		"serves the richest first": {ranked{rank: mostFirst}, offertest.Fair},
		"inverts weights":          {ranked{rank: invertedWeight}, offertest.Fair},
	}
}

// dutySites has the arguments for CheckPolicyOn.
var dutySites = map[string][]offertest.PolicyOption{
	"two machines": {offertest.Teams("a", "z"), offertest.Machines(2, "cpus:8;mem:8192")},
	"two zones":    twoZones,
	"a sub-role": {
		offertest.Teams("prod/web", "dev"),
		offertest.Machines(2, "cpus:8;mem:8192"), offertest.Machines(2, "cpus:4;mem:4096", "spot:yes"),
	},
	"only sub-roles, and gpus": {
		offertest.Teams("eng/web", "eng/db", "ops/logs"),
		offertest.Machines(1, "cpus:4;mem:2048;disk:9000;ports:[1-99]"), offertest.Machines(2, "cpus:64;mem:65536;gpus:4"),
	},
}

// untilBroken is a recorder that ends the check at the first report of one property.
type untilBroken struct {
	*recorder
	property offertest.Property
}

func (u untilBroken) Errorf(format string, args ...any) {
	u.recorder.Errorf(format, args...)
	if u.said(u.property) > 0 {
		runtime.Goexit()
	}
}

// requireFound runs CheckPolicyOn on a site, or CheckPolicy without one. Fixed scripts must find the mistake, so that no seed misses it.
func (n neglect) requireFound(t *testing.T, site ...offertest.PolicyOption) {
	r := recordCheck(t, "0", func(r *recorder) {
		if site == nil {
			offertest.CheckPolicy(untilBroken{r, n.breaks}, each(n.policy.Plan))
		} else {
			offertest.CheckPolicyOn(untilBroken{r, n.breaks}, each(n.policy.Plan), site...)
		}
	})
	require.Contains(t, r.failures(), n.breaks)

	script := scriptOf(t, r.about(n.breaks))
	offertest.ReplayPolicy(t, func() offer.Policy { return nil }, script)
}

// For each duty of a policy, one that neglects it fails both checks.
//
// docs/policies.md §1, docs/policies.md §4
func TestEachNeglectedDutyIsFound(t *testing.T) {
	for mistake, n := range neglects() {
		t.Run(mistake, func(t *testing.T) {
			long.Unless(t, mistake, "only grants")
			t.Run("CheckPolicy", func(t *testing.T) { n.requireFound(t) })

			for name, site := range dutySites {
				t.Run(name, func(t *testing.T) {
					long.Unless(t, name, "two machines")
					n.requireFound(t, site...)
				})
			}
		})
	}
}

// A policy that fills no guarantee is found whatever resources the machines have.
//
// docs/policies.md §4
func TestUnfilledGuaranteesAreFoundOnAnySite(t *testing.T) {
	long.Only(t, "is one of many whole checks")
	n := neglects()["only shares out"]

	for name, machines := range map[string]offertest.PolicyOption{
		"one machine":  offertest.Machines(1, "cpus:1;mem:16"),
		"one resource": offertest.Machines(2, "cpus:2"),
		"no cpus":      offertest.Machines(2, "licences:3;slots:2"),
		"reserved":     offertest.Machines(2, "cpus(prod):4;mem(prod):512"),
	} {
		t.Run(name, func(t *testing.T) { n.requireFound(t, machines) })
	}
}

// The plans of which the neglects are made pass when they are put together in the right way.
//
// docs/policies.md §4
func TestDutifulPoliciesPass(t *testing.T) {
	long.Only(t, "is one of many whole checks")

	for name, p := range map[string]offer.Policy{"shares out": inSteps(fillAll, shareAll), "grants": inSteps(fillAll, grantAll(everyone))} {
		t.Run(name, func(t *testing.T) {
			r := recordCheck(t, "1", func(r *recorder) {
				offertest.CheckPolicy(r, each(p.Plan))
				for _, site := range dutySites {
					offertest.CheckPolicyOn(r, each(p.Plan), site...)
				}
			})
			require.Empty(t, r.reports)
		})
	}
}
