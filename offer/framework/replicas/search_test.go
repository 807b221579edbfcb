package replicas_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/role"
)

// agentNames returns so many names, in five racks.
func agentNames(count int) string {
	var names []string
	for i := range count {
		names = append(names, fmt.Sprintf("%c%d", 'a'+i%5, 1+i/5))
	}
	return strings.Join(names, " ")
}

// quorum is a clustered service with a readiness check.
func quorum(count int) replicas.Config {
	cfg := checked(count)
	cfg.Clustered = true
	cfg.MaxPer = map[string]int{"hostname": 1}
	return cfg
}

func agentID(c *offertest.Cluster, name msg.Node) offer.AgentID {
	agents := c.Snapshot().Agents
	return agents[slices.IndexFunc(agents, func(a offertest.AgentState) bool { return a.Name == name })].ID
}

func requireNamesVolumes(t *testing.T, p *program, old replicas.Status) {
	t.Helper()
	require.Empty(t, p.starts)
	for _, r := range old.Replicas {
		require.Regexp(t, r.Host+" has (the unknown volume )?"+r.Volume, p.replica(0).Why)
	}
}

func TestLostStateFoundsNothingAfterAMasterRestart(t *testing.T) {
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		c := offertest.New(t, site(rules, agentNames(12))...)
		old, p := loseState(t, c, quorum(3), func(*program) {
			c.KillLeader()
			c.Advance(20 * time.Second)
			c.StartMaster()
		})
		requireNamesVolumes(t, p, old.Status())
	})
}

func TestLostStateStartsNoReplicaOnAnEmptyVolume(t *testing.T) {
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		c := offertest.New(t, site(rules, agentNames(6))...)
		old, p := loseState(t, c, database(3), func(*program) {})
		require.Empty(t, p.starts)
		require.Contains(t, p.replica(2).Why, old.replica(2).Volume)

		old.tearDown()
		p.adoptAll(old.Status())
		p.awaitReady(t, time.Minute)
		require.Equal(t, old.replica(2).Volume, p.replica(2).Volume)
	})
}

// Two agents with volumes of the role restart in turn, so one of them is always away.
func TestFirstStartAwaitsRestartingAgentsForALimitedTime(t *testing.T) {
	c := offertest.New(t, site(v2, agentNames(3))...)
	other := database(3)
	other.Name = "other"
	start(c, other).awaitReady(t, time.Minute)

	c.CrashAgent("a1")
	p := start(c, database(1))
	restartInTurn := func(minutes int) {
		for range minutes {
			for _, turn := range [][2]msg.Node{{"a1", "b1"}, {"b1", "a1"}} {
				c.CrashAgent(turn[1])
				c.Settle()
				c.RestartAgent(turn[0])
				c.Advance(30 * time.Second)
			}
		}
	}

	restartInTurn(14)
	require.Empty(t, p.starts)
	restartInTurn(2)
	require.NotEmpty(t, p.starts)
}

// slowRival is a framework that holds the offers of some hosts for a while.
type slowRival struct {
	framework.NopScheduler
	c     *offertest.Cluster
	hosts []string
	delay time.Duration
}

func (s *slowRival) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		var wait time.Duration
		if slices.Contains(s.hosts, o.Hostname) {
			wait = s.delay
		}
		s.c.After(wait, func() { _ = framework.Answer(d, framework.Reply{RefuseFor: time.Hour}, o) })
	}
}

// addSlowRival lets a new framework hold the machines of a service.
func addSlowRival(c *offertest.Cluster, service replicas.Status, delay time.Duration) {
	rival := &slowRival{c: c, delay: delay}
	for _, r := range service.Replicas {
		rival.hosts = append(rival.hosts, r.Host)
	}

	c.Scheduler(msg.FrameworkInfo{Name: fmt.Sprint("rival-", c.Elapsed()), Roles: []role.Name{"rival"}}, rival)
	c.Advance(time.Second)
}

// withoutStanding is a program under a master that reports nothing of its agents, such as Mesos.
type withoutStanding struct{ *program }

func (withoutStanding) StandingChanged(framework.Driver, msg.Standing) {}

func TestLostStateFoundsNothingWhileARivalHoldsTheOffers(t *testing.T) {
	for name, wrap := range map[string]func(*program) framework.Scheduler{
		"Proffer": func(p *program) framework.Scheduler { return p },
		"Mesos":   func(p *program) framework.Scheduler { return withoutStanding{p} },
	} {
		t.Run(name, func(t *testing.T) {
			c := offertest.New(t, site(v2, agentNames(6))...)
			old := start(c, quorum(3))
			old.awaitReady(t, time.Minute)
			c.KillScheduler("db")
			addSlowRival(c, old.Status(), 20*time.Second)

			p := newProgram(c, quorum(3))
			p.open()
			c.Scheduler(p.Framework(), wrap(p))
			c.Advance(10 * time.Second)
			require.Contains(t, p.replica(0).Why, "an offer of each agent, which may show volumes of a lost state; it has seen 3")

			c.Advance(time.Minute)
			requireNamesVolumes(t, p, old.Status())
		})
	}
}

func TestSearchTimesOut(t *testing.T) {
	t.Run("beside a closed agent", func(t *testing.T) {
		c := offertest.New(t, site(v2, agentNames(4))...)
		require.NoError(t, c.Operate(msg.DeactivateAgent{Agent: agentID(c, "a1")}))
		start(c, quorum(3)).awaitReady(t, 35*time.Second)
	})

	t.Run("without a standing", func(t *testing.T) {
		p := newProgram(offertest.New(t, site(mesos, agentNames(3))...), quorum(3))
		p.open()
		p.c.Scheduler(p.Framework(), withoutStanding{p})
		p.awaitReady(t, 40*time.Second)
	})
}

func TestWaitForADeadAgentEnds(t *testing.T) {
	for _, isMarked := range []bool{true, false} {
		c := offertest.New(t, site(v2, agentNames(4))...)
		dead := agentID(c, "a1")
		c.KillLeader()
		c.KillAgent("a1")
		c.StartMaster()

		p := start(c, quorum(3))
		c.Advance(5 * time.Minute)
		require.Regexp(t, "the master awaits 1 .* 10 minutes.*MARK_AGENT_GONE", p.replica(0).Why)

		if isMarked {
			require.NoError(t, c.Operate(msg.MarkAgentGone{Agent: dead}))
		} else {
			c.Advance(5 * time.Minute)
		}
		p.awaitReady(t, 5*time.Second)
	}
}

// Agents that the service may not use must not make it wait for the timeout.
func TestSearchOfAnIdleClusterTakesUnderASecond(t *testing.T) {
	notOnA1 := offer.Constraint{By: offer.ByHostname, Is: offer.NotEquals, Value: "a1"}

	for name, test := range map[string]struct {
		rules       offer.Rules
		agents      int
		hasExcluded bool
	}{
		"few agents":      {v2, 3, false},
		"many agents":     {v2, 100, false},
		"Mesos's rules":   {mesos, 20, false},
		"excluded agents": {v2, 4, true},
	} {
		firstStart := func(t *testing.T, cfg replicas.Config) time.Duration {
			options := site(test.rules, agentNames(test.agents))
			if test.hasExcluded {
				options = append(options, offertest.WithAgents(3, agentSize+";gpus:1"))
			}

			p := newProgram(offertest.New(t, options...), cfg)
			p.open()
			info := p.Framework()
			if test.hasExcluded {
				info.Constraints = offer.Constraints{cfg.Role: {{Attributes: []offer.Constraint{notOnA1}}}}
			}

			began := p.c.Now()
			p.c.Scheduler(info, p)
			for len(p.tasks()) < 3 && p.c.Now().Sub(began) < time.Minute {
				p.c.Advance(10 * time.Millisecond)
			}

			for _, r := range p.Status().Replicas {
				require.True(t, !test.hasExcluded || slices.Contains([]string{"b1", "c1", "d1"}, r.Host), r.Host)
			}
			return p.c.Now().Sub(began)
		}

		t.Run(name, func(t *testing.T) {
			long.Unless(t, name, "few agents", "Mesos's rules")
			for _, cfg := range []replicas.Config{database(3), quorum(3)} {
				require.LessOrEqual(t, firstStart(t, cfg), time.Second)
			}
		})
	}
}

func TestAgentThatAppearsDuringAWidenedSearchIsUsedAfterIt(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 b1 c1")...)
	addSlowRival(c, replicas.Status{Replicas: []replicas.Replica{{Host: "a1"}}}, 4*time.Second)
	start(c, quorum(3)).awaitReady(t, 15*time.Second)
}
