package replicas_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// registryEraser empties the registry of a cluster that has its option. Package offertest has no such fault, so an interim master that
// no agent can reach forgets them all.
type registryEraser struct{ isErasing bool }

func (e *registryEraser) option() offertest.Option {
	return offertest.WithMaster(func(cfg *master.Config) {
		if e.isErasing {
			cfg.ReregisterTimeout = time.Second
			cfg.RegistryGC = time.Second
			cfg.RegistryMaxAge = time.Second
		}
	})
}

// killLeader ends the master, and leaves a registry without agents for the next one.
func (e *registryEraser) killLeader(t *testing.T, c *offertest.Cluster) {
	for _, a := range c.Snapshot().Agents {
		heal := c.Partition(a.Name, c.Leader())
		defer heal()
	}
	c.KillLeader()

	e.isErasing = true
	c.StartMaster()
	e.isErasing = false

	c.Advance(5 * time.Second)
	require.Zero(t, must(c.Ask(msg.GetAgents{})))
	c.KillLeader()
}

func TestLostRegistryAndStateFoundNothing(t *testing.T) {
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		for seed := range long.Seeds(t, long.Or(t, 10, 2)) {
			var eraser registryEraser
			c := offertest.New(t, site(rules, agentNames(16), offertest.WithSeed(seed), eraser.option())...)

			old, p := loseState(t, c, quorum(3), func(*program) {
				eraser.killLeader(t, c)
				c.Advance(20 * time.Second)
				c.StartMaster()
			})
			requireNamesVolumes(t, p, old.Status())
		}
	})
}

// The operator moves the master's address 40 seconds after its start.
func TestLostRegistryAndStateFoundNothingIfAgentsComeLate(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 10, 2)) {
		var eraser registryEraser
		c := offertest.New(t, site(v2, agentNames(16), offertest.WithSeed(seed), eraser.option())...)

		old, p := loseState(t, c, quorum(3), func(*program) {
			agents, leader := c.Snapshot().Agents, c.Leader()
			eraser.killLeader(t, c)
			for _, a := range agents {
				c.After(40*time.Second, c.Partition(a.Name, leader))
			}
			c.StartMaster()
		})

		c.Advance(time.Minute)
		requireNamesVolumes(t, p, old.Status())
	}
}

// Without old volumes, the wait for unknown agents ends by itself.
func TestFirstStartAfterALostRegistryTakesHalfAMinute(t *testing.T) {
	var eraser registryEraser
	c := offertest.New(t, site(v2, agentNames(4), eraser.option())...)
	eraser.killLeader(t, c)
	c.StartMaster()

	p := start(c, quorum(3))
	c.Advance(25 * time.Second)
	require.Empty(t, p.starts)
	require.Contains(t, p.replica(0).Why, "30 seconds if the master has lost its registry")
	require.NotContains(t, p.replica(0).Why, "MARK_AGENT_GONE")

	const firstRetry = 16 * time.Second // of an agent, at the latest; the half minute begins then
	p.await(t, firstRetry+6*time.Second, func() bool { return len(p.starts) == 3 })
}

func TestLostStateFoundsNothingWhileItsAgentsRestart(t *testing.T) {
	for _, count := range []int{1, 3} {
		t.Run(fmt.Sprint(count), func(t *testing.T) {
			c := offertest.New(t, site(v2, agentNames(8))...)
			old := start(c, quorum(count))
			old.awaitReady(t, time.Minute)

			c.KillScheduler("db")
			for _, r := range old.Status().Replicas {
				c.CrashAgent(msg.Node(r.Host))
				c.After(time.Minute, func() { c.RestartAgent(msg.Node(r.Host)) })
			}

			p := start(c, quorum(count))
			c.Advance(55 * time.Second)
			require.Regexp(t, fmt.Sprintf("the master awaits %d .* disconnected", count), p.replica(0).Why)
			require.NotContains(t, p.replica(0).Why, "MARK_AGENT_GONE")

			c.Advance(time.Minute)
			requireNamesVolumes(t, p, old.Status())
		})
	}
}

// startOtherService returns the agent with the only volume of another service.
func startOtherService(t *testing.T, cfg replicas.Config, c *offertest.Cluster) msg.Node {
	cfg.Name = "other"
	other := start(c, cfg)
	other.awaitReady(t, time.Minute)
	return msg.Node(other.replica(0).Host)
}

func TestFirstStartIgnoresVolumesOfOtherRoles(t *testing.T) {
	c := offertest.New(t, site(v2, agentNames(4))...)
	other := database(1)
	other.Role = "lab"
	c.CrashAgent(startOtherService(t, other, c))

	start(c, quorum(3)).awaitReady(t, 5*time.Second)
}

// The closed agent is never offered, so only the timeout ends the search.
func TestSearchTimesOutBesideAnAgentThatKeepsRestarting(t *testing.T) {
	const downtime = 5 * time.Second

	for uptime, limit := range map[time.Duration]time.Duration{20 * time.Second: 2 * time.Minute, 3 * time.Second: 5 * time.Minute} {
		t.Run(fmt.Sprint("up for ", uptime), func(t *testing.T) {
			c := offertest.New(t, site(v2, agentNames(4))...)
			shaky := startOtherService(t, database(1), c)

			c.AddAgent("closed", agentSize)
			c.Advance(5 * time.Second)
			require.NoError(t, c.Operate(msg.DeactivateAgent{Agent: agentID(c, "closed")}))

			var restart func()
			restart = func() {
				c.KillAgent(shaky)
				c.After(downtime, func() { c.RestartAgent(shaky) })
				c.After(downtime+uptime, restart)
			}
			restart()

			p := start(c, quorum(3))
			p.await(t, limit, func() bool { return len(p.starts) > 0 })
		})
	}
}
