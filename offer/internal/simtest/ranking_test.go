package simtest_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// planOf is a policy made of one function. It hides a Ranking from offer.New.
type planOf func(*offer.Cycle)

func (p planOf) Plan(c *offer.Cycle) { p(c) }

// rankedLab has the rules V2, and agents of four cpus: agent0, agent1, ….
func rankedLab(t *testing.T, cfg offer.Config, agents int) *lab {
	cfg.Rules = offer.DefaultRules(offer.V2)
	l := &lab{newWorld(t, cfg), map[offer.FrameworkID]*member{}}
	for range agents {
		l.agent("cpus:4;mem:16384")
	}
	return l
}

func lastByte[T ~string](name T) int { return int(name[len(name)-1]) }

// busyAgents returns the cpus that are used on each agent.
func (l *lab) busyAgents() (cpus []int) {
	for _, id := range l.a.Agents() {
		g, _ := l.a.Agent(id)
		cpus = append(cpus, cpusIn(g.Allocated))
	}
	return cpus
}

var largeKinds = []string{"plain", "hinted", "gang"}

// joinLarge adds a framework whose tasks each need a whole agent.
func (l *lab) joinLarge(r role.Name, how string, jobs int) *kind {
	k := l.jobs(jobs, 4, time.Minute)
	switch how {
	case "plain":
		l.joinSilently("", r, k)
	case "gang":
		k.members, k.lasts = 2, func() time.Duration { return time.Minute } // its members end together
		fallthrough
	default:
		l.join("", r, k)
	}
	return k
}

// largeAfterSmall lets one role fill the lab with small tasks. It returns the mean cpus of a second role with large ones.
func (l *lab) largeAfterSmall(small, large role.Name, how string) float64 {
	l.join("", small, l.jobs(10_000, 1, time.Minute))
	l.run(10 * time.Second)
	k := l.joinLarge(large, how, 1000)
	l.run(5 * time.Minute)
	return 4 * l.meanOf(5*time.Minute, k)[0]
}

var (
	lastAgentFirst = offer.Ranking{Cost: func(g offer.Agent) float64 { return -float64(lastByte(g.ID())) }}
	prodIsFirst    = offer.Ranking{Priority: func(_ offer.FrameworkID, r role.Name) int { return strings.Count(string(r), "prod") }}
	prodOnTwo      = offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool { return r != "prod" || g.ID() < "agent2" }}
)

// lastAgentFirstByPlan only sorts.
func lastAgentFirstByPlan(c *offer.Cycle) {
	for _, g := range slices.SortedFunc(c.Agents(), func(x, y offer.Agent) int { return lastByte(y.ID()) - lastByte(x.ID()) }) {
		c.ShareOut(g)
	}
}

func TestPoliciesAndSharesKeepRoom(t *testing.T) {
	linear := func(name string, price, fee float64) offer.Config {
		return offer.Config{Share: func(held, _ resource.Quantities) float64 { return fee + price*held.Get(name).Float() }}
	}
	for name, cfg := range map[string]offer.Config{
		"pack": {Policy: offer.Pack()}, "by units": {Policy: offer.ByUnits()}, "sorting": {Policy: planOf(lastAgentFirstByPlan)},
		"cost": {Policy: lastAgentFirst}, "pool": {Policy: prodOnTwo}, "lottery": {NewOrderer: offer.Lottery},
		"money": linear("cpus", 30, 0), "money and a fee": linear("cpus", 30, 5000), "tiny": linear("cpus", 1e-12, 0), "gpus": linear("gpus", 1, 0),
	} {
		for _, how := range largeKinds {
			t.Run(name+"/"+how, func(t *testing.T) {
				if name != "sorting" && name != "money" {
					long.Only(t, "is one of many such cases")
				}
				require.Greater(t, rankedLab(t, cfg, 4).largeAfterSmall("dev", "prod", how), 3.0, "of a fair share of 8")
			})
		}
	}
}

func TestSortingPoliciesBackfill(t *testing.T) {
	for i, p := range []offer.Policy{offer.Pack(), lastAgentFirst, planOf(lastAgentFirstByPlan)} {
		l := rankedLab(t, offer.Config{Policy: p}, 1)
		join := func(r role.Name, cpus int, limit time.Duration) *kind {
			k := l.jobs(1, cpus, limit*2/3)
			k.limit = limit
			l.join("", r, k)
			l.run(3 * time.Minute)
			return k
		}
		join("running", 2, time.Hour)
		join("large", 4, time.Minute)
		require.Empty(t, join("slow", 1, 3*time.Hour).starts, "policy %d", i)
		require.Len(t, join("quick", 1, time.Minute).starts, 1, "policy %d", i)
	}
}

// The keeper does not know which agents such a policy forbids. It must not keep all others for the heavier role.
func TestForbiddenAgentsStarveNoPlainFramework(t *testing.T) {
	l := rankedLab(t, offer.Config{Policy: planOf(func(c *offer.Cycle) {
		if g, ok := c.Agent("agent0"); ok {
			c.ShareOut(g)
		}
	})}, 6)
	l.ok(l.a.SetWeights(0, []role.Weight{{Role: "b", Weight: 3}}))
	light, heavy := l.jobs(1000, 1, time.Minute), l.jobs(1000, 1, time.Minute)
	l.joinSilently("", "a", light)
	l.joinSilently("", "b", heavy)
	l.run(3 * time.Minute)
	require.InDeltaSlice(t, []float64{1, 3}, l.meanOf(5*time.Minute, light, heavy), .3)
}

func TestJobsTakeThePreferredAgents(t *testing.T) {
	nanIsLast := offer.Ranking{Cost: func(g offer.Agent) float64 { return math.Sqrt(float64(lastByte(g.ID()) - '2')) }}
	for i, p := range []offer.Policy{lastAgentFirst, planOf(lastAgentFirst.Plan), planOf(lastAgentFirstByPlan), nanIsLast} {
		for how, jobs := range map[string]int{"plain": 2, "hinted": 2, "gang": 1} {
			l := rankedLab(t, offer.Config{Policy: p}, 4)
			l.joinLarge("dev", how, jobs)
			l.run(time.Second)
			require.Equal(t, []int{0, 0, 4, 4}, l.busyAgents(), "policy %d, %s", i, how)
		}
	}
}

// oldestFirst serves the roles in the order of their arrival.
type oldestFirst struct{ drf.Orderer }

func (o oldestFirst) Clone() drf.Orderer { return oldestFirst{o.Orderer.Clone()} }

func (o oldestFirst) Ascend(yield func(drf.Client) bool) {
	slices.Values(slices.Sorted(o.Orderer.Ascend))(yield)
}

// docs/policies.md §4
func TestKeptRoomOverrulesNoOrder(t *testing.T) {
	granting := planOf(func(c *offer.Cycle) {
		for g := range c.Agents() {
			if prod, listed := c.Client("f0", "prod"); listed {
				c.Grant(g, prod, offer.Want{Whole: true})
			}
			c.ShareOut(g)
		}
	})
	for i, cfg := range []offer.Config{
		{Policy: prodIsFirst}, {Policy: planOf(prodIsFirst.Plan)}, {Policy: granting},
		{NewOrderer: func(uint64, bool) drf.Orderer { return oldestFirst{drf.New()} }},
	} {
		require.Zero(t, rankedLab(t, cfg, 2).largeAfterSmall("prod", "dev", "hinted"), "configuration %d", i)
	}
	for _, how := range largeKinds {
		require.Greater(t, rankedLab(t, offer.Config{Policy: prodIsFirst}, 2).largeAfterSmall("dev", "prod", how), 6.0, how)
	}
	l := rankedLab(t, offer.Config{Policy: prodIsFirst}, 2)
	l.join("", "prod", l.jobs(8, 1, time.Minute))
	l.run(time.Second)
	l.guarantee("dev", 4)
	require.Greater(t, l.largeAfterSmall("prod", "dev", "hinted"), 3.5, "a guarantee comes first")
}

func TestPriorityIsAskedOnce(t *testing.T) {
	asked := 0
	r := offer.Ranking{Priority: func(offer.FrameworkID, role.Name) int { asked++; return -asked }}
	for _, p := range []offer.Policy{r, &r, planOf(r.Plan)} {
		asked = 0
		l := rankedLab(t, offer.Config{Policy: p}, 1)
		l.joinLarge("z", "hinted", 100)
		l.joinLarge("a", "hinted", 100)
		l.run(5 * time.Minute)
		v := l.a.ForkWith(p).Explain("f1", "a", "agent0")
		require.Contains(t, v.Reason, "with priority -1 against -2")
		require.Contains(t, v.Share, "it has priority -2")
		require.Equal(t, -2, l.a.Priority("f1", "a"))
		require.Equal(t, []role.Name{"z", "a"}, l.a.RoleOrder())
		require.Equal(t, 2, asked)
	}
}

// The policy closes an agent on which a gang has its room already.
func TestGangAvoidsAnAgentThatAPolicyLeavesOut(t *testing.T) {
	var closed offer.AgentID
	l := rankedLab(t, offer.Config{AgentOrder: offer.OrderByName, Policy: planOf(func(c *offer.Cycle) {
		for g := range c.Agents() {
			if g.ID() != closed {
				c.ShareOut(g)
			}
		}
	})}, 1)
	gang := l.joinLarge("dev", "gang", 1)
	l.run(time.Second)
	closed = "agent0"
	l.agent("cpus:4;mem:16384")
	l.run(time.Minute)
	require.Empty(t, gang.starts)
}

func TestGuaranteeHoldsRoomOnlyInItsPool(t *testing.T) {
	for _, p := range []offer.Policy{prodOnTwo, planOf(prodOnTwo.Plan)} {
		for _, guarantee := range []int{8, 100} {
			for _, how := range largeKinds {
				l := rankedLab(t, offer.Config{Policy: p}, 4)
				l.guarantee("prod", guarantee)
				l.joinLarge("dev", how, 100)
				l.run(time.Second)
				require.Equal(t, []int{0, 0, 4, 4}, l.busyAgents(), how)
				require.Contains(t, l.a.Explain("f0", "dev", "agent0").Reason, "in their pool")
				m, _ := l.a.NameMetrics("cpus")
				require.Equal(t, "8 on 2", fmt.Sprint(m.HeldBack, " on ", m.HeldBackAgents))
				l.joinLarge("prod", how, 100)
				l.run(time.Second)
				require.Equal(t, []int{4, 4, 4, 4}, l.busyAgents(), how)
				require.Equal(t, offer.GatePolicy, l.a.Explain("f1", "prod", "agent3").Gate)
			}
		}
	}
}

// Most agents are missing after a failover. Dev gets the agents outside prod's pool at once. Its guarantee counts only after the wait.
func TestFailoverHoldsRoomOnlyInThePool(t *testing.T) {
	for _, guarantee := range []int{0, 16} {
		for _, how := range largeKinds {
			l := rankedLab(t, offer.Config{Policy: prodOnTwo}, 0)
			l.guarantee("prod", 100)
			l.guarantee("dev", guarantee)
			l.ok(l.a.Recover(l.now, 30, nil))
			for range 4 {
				l.agent("cpus:4;mem:16384")
			}
			l.joinLarge("dev", how, 1000).lasts = func() time.Duration { return time.Hour }
			l.run(time.Minute)
			require.Equal(t, []int{0, 0, 4, 4}, l.busyAgents(), "%s with %d", how, guarantee)
			l.a.GiveUp(l.now, 26)
			l.run(time.Minute)
			require.Equal(t, []int{guarantee / 4, guarantee / 4, 4, 4}, l.busyAgents(), "%s with %d", how, guarantee)
		}
	}
}

// Room that is kept in the idle pool would never be offered.
func TestLargeJobsKeepRoomBesideAPool(t *testing.T) {
	for _, guarantee := range long.OrFirst(t, 1, []int{100, 4, 6, 8}) {
		for _, how := range largeKinds {
			l := rankedLab(t, offer.Config{Policy: prodOnTwo}, 6)
			l.guarantee("prod", guarantee)
			require.Greater(t, l.largeAfterSmall("a", "b", how), 4.0, "%s beside %d", how, guarantee)
			require.LessOrEqual(t, l.busyAgents()[0]+l.busyAgents()[1], max(8-guarantee, 0))
		}
	}
}

func TestReclaimOnlyInThePool(t *testing.T) {
	l := rankedLab(t, offer.Config{Policy: offer.Ranking{Allow: func(r role.Name, g offer.Agent) bool { return r != "prod" || g.ID() == "agent1" }}}, 2)
	l.joinLarge("dev", "hinted", 2)
	l.run(time.Second)
	l.agent("cpus:16;mem:16384")
	l.guarantee("prod", 6)
	require.Equal(t, "{[{{f0 dev agent1} cpus:4}] cpus:2}", fmt.Sprint(l.a.ReclaimGuarantees()))
}

// offersUnder plays a random history, and returns its offers.
func offersUnder(t *testing.T, seed uint64, p offer.Policy, noSkips bool, check func(*campus)) []string {
	cfg := offer.Config{Seed: seed, Rules: offer.DefaultRules(offer.V2), Policy: p}
	c := newCampus(t, campusConfig{Config: cfg, silent: 25, varied: true, noSkips: noSkips})
	for range 20 {
		c.change()
		c.run(c.between(0, 20*time.Second)())
		require.NoError(t, c.a.Check())
		check(c)
	}
	return c.offers
}

// No task leaves its pool, and the looks that a cycle saves change no offer.
func TestRankingsOnRandomClusters(t *testing.T) {
	allowed := func(r role.Name, g offer.AgentID) bool { return (lastByte(r)+lastByte(g))%3 > 0 }
	r := offer.Ranking{
		Cost:     func(g offer.Agent) float64 { return -g.Free().Quantity("cpus").Float() },
		Priority: func(f offer.FrameworkID, _ role.Name) int { return lastByte(f)%3 - 1 },
		Allow:    func(r role.Name, g offer.Agent) bool { return allowed(r, g.ID()) },
	}
	inPools := func(c *campus) {
		for _, x := range c.tasks {
			require.True(t, allowed(x.user.team.name, x.host.id), c)
		}
	}
	for seed := range long.Seeds(t, long.Or(t, 40, 1)) {
		for i, p := range []offer.Policy{r, planOf(r.Plan)} {
			require.Equal(t, offersUnder(t, seed, p, true, inPools), offersUnder(t, seed, p, false, inPools), "seed %d, policy %d", seed, i)
		}
	}
}
