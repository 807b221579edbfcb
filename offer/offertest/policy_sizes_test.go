package offertest_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// bySize grants hinted tasks one by one, the highest score first. Equal scores keep the fair order.
type bySize func(cl offer.Client, task resource.Quantities, g offer.Agent) float64

func (score bySize) Plan(c *offer.Cycle) {
	fillAll(c)
	for g := range c.Agents() {
		for score.grantBest(c, g) {
		}
		c.ShareOut(g)
	}
}

func (score bySize) grantBest(c *offer.Cycle, g offer.Agent) bool {
	var candidates []offer.Client
	for cl := range c.Clients(g) {
		if view := c.View(g, cl); view.Gate == 0 && !view.HadTurn {
			candidates = append(candidates, cl)
		}
	}

	lacksHint := func(cl offer.Client) bool { return hintedTask(cl).IsEmpty() }
	if len(candidates) == 0 || slices.ContainsFunc(candidates, lacksHint) {
		return false
	}

	best := slices.MaxFunc(candidates, func(x, y offer.Client) int {
		return cmp.Compare(score(x, hintedTask(x), g), score(y, hintedTask(y), g))
	})
	return c.Grant(g, best, offer.Want{Scalars: hintedTask(best)}).Gate == 0
}

func hintedTask(cl offer.Client) resource.Quantities {
	hint, _ := cl.Hint()
	return hint.Unit
}

func mostOf(name string) bySize {
	return func(_ offer.Client, task resource.Quantities, _ offer.Agent) float64 { return task.Get(name).Float() }
}

func (score bySize) reversed() bySize {
	return func(cl offer.Client, task resource.Quantities, g offer.Agent) float64 { return -score(cl, task, g) }
}

func largestPart(_ offer.Client, task resource.Quantities, g offer.Agent) (part float64) {
	for name := range task.All() {
		part = max(part, partOf(name, task, g.Total().Quantities()))
	}
	return part
}

// packing prefers the task that is most like the free resources.
func packing(_ offer.Client, task resource.Quantities, g offer.Agent) (score float64) {
	total := g.Total().Quantities()
	for name := range task.All() {
		score += partOf(name, task, total) * partOf(name, g.Free().Quantities(), total)
	}
	return score
}

// withinTeams is fair among roles, and follows score only among the frameworks of one role.
func withinTeams(score bySize) offer.Policy {
	return planner(func(c *offer.Cycle) {
		roles := map[string]bool{}
		for g := range c.Agents() {
			for cl := range c.Clients(g) {
				roles[string(cl.Role())] = true
			}
		}

		if len(roles) == 1 {
			score.Plan(c)
		} else {
			offer.ByUnits().Plan(c)
		}
	})
}

// A policy that always prefers some size of task starves a team. Both checks report that, with a script that a fair policy passes.
//
// docs/policies.md §1
func TestFavouritesBySizeViolateFair(t *testing.T) {
	onlyFair := others(offertest.Properties(), offertest.Fair)
	for favourite, policy := range map[string]offer.Policy{
		"more cpus":              mostOf("cpus"),
		"fewer cpus":             mostOf("cpus").reversed(),
		"more memory":            mostOf("mem"),
		"less memory":            mostOf("mem").reversed(),
		"larger dominant share":  bySize(largestPart),
		"smaller dominant share": bySize(largestPart).reversed(),
		"packing":                bySize(packing),
		"only within a team":     withinTeams(mostOf("mem")),
	} {
		t.Run(favourite, func(t *testing.T) {
			long.Unless(t, favourite, "fewer cpus")
			newPolicy := func() offer.Policy { return policy }
			onSite := []offertest.PolicyOption{offertest.Machines(4, "cpus:8;mem:8192"), offertest.Teams("a", "b")}

			for _, check := range []func(*recorder){
				func(r *recorder) { offertest.CheckPolicy(r, newPolicy, onlyFair...) },
				func(r *recorder) { offertest.CheckPolicyOn(r, newPolicy, onSite...) },
			} {
				report := recordCheck(t, "1", check).about(offertest.Fair)
				require.Contains(t, report, "starves: it runs")
				require.Equal(t, 2, strings.Count(report, "and hints at them"), "two frameworks are enough")

				again := &recorder{}
				offertest.ReplayPolicy(again, newPolicy, scriptOf(t, report))
				require.Equal(t, []offertest.Property{offertest.Fair}, again.failures())
				offertest.ReplayPolicy(t, offer.ByUnits, scriptOf(t, report))
			}
		})
	}
}

// docs/policies.md §1
func TestFavouritesBySizeAreFoundOnOtherMachines(t *testing.T) {
	long.Only(t, "plays all fixed histories")
	for _, site := range [][]offertest.PolicyOption{
		twoZones,
		{offertest.Machines(2, "cpus:8")},
		{offertest.Machines(1, "cpus:96;mem:786432;gpus:8"), offertest.Teams("eng/web", "eng/ml", "ops")},
	} {
		for _, policy := range []bySize{mostOf("cpus"), mostOf("cpus").reversed()} {
			r := recordCheck(t, "1", func(r *recorder) { offertest.CheckPolicyOn(r, each(policy.Plan), site...) })
			require.Contains(t, r.about(offertest.Fair), "starves: it runs")
		}
	}
}

// A policy may prefer a size of task, as long as shares come first.
//
// docs/policies.md §1
func TestSizeMayBreakTies(t *testing.T) {
	long.Only(t, "plays all fixed histories")
	for _, bonus := range []float64{0.05, -0.05} {
		policy := bySize(func(cl offer.Client, task resource.Quantities, g offer.Agent) float64 {
			return bonus*largestPart(cl, task, g) - fairRank(cl)
		})

		require.Empty(t, recordCheck(t, "1", func(r *recorder) { offertest.CheckPolicy(r, each(policy.Plan)) }).reports)
		require.Empty(t, recordCheck(t, "1", func(r *recorder) { offertest.CheckPolicyOn(r, each(policy.Plan), twoZones...) }).reports)
	}
}

// Without hints, these policies would get the verdicts of DRF.
//
// docs/policies.md §2
func TestCheckFairnessShowsAPlanTheTasks(t *testing.T) {
	for name, policy := range map[string]bySize{"packing": packing, "fewer cpus": mostOf("cpus").reversed(), "more memory": mostOf("mem")} {
		for _, property := range []offertest.Property{offertest.SharingIncentive, offertest.EnvyFreeness} {
			r := &recorder{}
			offertest.CheckFairness(r, always(offer.Config{Policy: policy}), others(fairnessProperties, property)...)
			require.Len(t, r.reports, 1, "%s should lack %s", name, property)
		}
	}
}

// Hints let the check see a policy that gives up at the first task that does not fit.
//
// docs/policies.md §2
func TestHeadOfLineBlockingIsInefficient(t *testing.T) {
	blocks := withMistake(func(c *offer.Cycle, g offer.Agent) {
		for cl := range c.Clients(g) {
			if hint, _ := cl.Hint(); hint.Count > 0 && !g.Free().ContainsQuantities(hint.Unit) {
				return
			}
			c.Grant(g, cl, offer.Want{Whole: true})
		}
	})

	r := &recorder{}
	offertest.CheckFairness(r, blocks, others(fairnessProperties, offertest.ParetoEfficiency)...)
	require.Len(t, r.reports, 1)
}

// Room that the allocator keeps for a hinted task is no fault of the policy.
//
// docs/policies.md §2
func TestKeptRoomIsNoInefficiency(t *testing.T) {
	long.Only(t, "fills many clusters task by task")
	cfg := offer.Config{Rules: offer.DefaultRules(offer.V2), Policy: offer.Pack()}
	offertest.CheckFairness(t, always(cfg), others(fairnessProperties, offertest.ParetoEfficiency)...)
}
