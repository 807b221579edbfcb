package replicas_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

func TestStartsOnAFullClusterAndThenRests(t *testing.T) {
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		c := offertest.New(t, site(rules, "a1 a2 b1 b2 c1 c2")...)
		addBacklog(c, rules)
		c.Advance(time.Minute)

		for _, cfg := range []replicas.Config{web(3), database(3)} {
			p := start(c, cfg)
			p.awaitReady(t, 12*time.Minute)
			tasks, saves, offers := p.tasks(), p.saves, len(p.offered)

			c.Advance(6 * time.Minute)
			require.Len(t, p.offered, offers)

			c.KillLeader()
			c.StartMaster()
			p.restart()
			p.awaitReady(t, 3*time.Minute)
			require.Equal(t, tasks, p.tasks())
			require.Equal(t, saves+1, p.saves) // each start tests its store
		}
	})
}

func TestBackoffGrowsAndEnds(t *testing.T) {
	c := offertest.New(t, site(v2, "a1")...)
	p := start(c, web(1))
	p.awaitReady(t, time.Minute)

	downtime := func() float64 {
		c.Fail(p.replica(0).Task, "out of luck")
		failed := c.Now()
		p.await(t, 6*time.Minute, func() bool { return p.Status().Ready == 1 })
		return c.Now().Sub(failed).Seconds()
	}
	for _, seconds := range []float64{1, 2, 4, 8, 16, 32, 64, 128, 256, 300} {
		require.InDelta(t, seconds+1, downtime(), 1)
	}

	c.Advance(6 * time.Minute)
	require.LessOrEqual(t, downtime(), 3.0)
}

func TestGuaranteeRestartsAReplicaAtOnceBesideABacklog(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 b1")...)
	guarantee(c, "cpus:4;mem:2048")
	p := start(c, web(2))
	p.awaitReady(t, time.Minute)
	addBacklog(c, v2)
	c.Advance(time.Minute)

	c.Fail(p.replica(0).Task, "crash")
	p.awaitReady(t, 2*time.Second)
}

func TestLostReplicaIsReplacedAndItsTaskKilled(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 a2")...)
	cfg := web(1)
	cfg.ReplaceAfter = 5 * time.Minute
	p := start(c, cfg)
	p.awaitReady(t, time.Minute)
	old := p.replica(0)

	heal := c.Partition(msg.Node(old.Host), "master")
	p.await(t, 11*time.Minute, func() bool { return p.replica(0).State == replicas.Unknown })
	c.Advance(290 * time.Second)
	require.Len(t, p.tasks(), 1)
	c.Advance(15 * time.Second)
	require.Len(t, p.tasks(), 2)

	heal()
	p.awaitReady(t, 2*time.Minute)
	require.NotEqual(t, old.Host, p.replica(0).Host)
}

func TestLostTaskStaysIfNothingHasReplacedIt(t *testing.T) {
	c := offertest.New(t, site(v2, "a1")...)
	p := start(c, web(1))
	p.awaitReady(t, time.Minute)
	old := p.replica(0)

	heal := c.Partition("a1", "master")
	c.Advance(20 * time.Minute)
	heal()
	p.awaitReady(t, 2*time.Minute)
	require.Equal(t, old, p.replica(0))
}

func requireTasksBetween(p *program, least, most int) {
	p.c.Always(func() error {
		if n := len(p.tasks()); n < least || n > most {
			return fmt.Errorf("%d tasks run", n)
		}
		return nil
	})
}

func TestReplicasLeaveBeforeMaintenance(t *testing.T) {
	for name, test := range map[string]struct{ perRack, least, most int }{
		"successors first":                 {2, 2, 4},
		"one by one if the racks are full": {1, 1, 2},
	} {
		t.Run(name, func(t *testing.T) {
			underBothRules(t, func(t *testing.T, rules offer.Rules) {
				c := offertest.New(t, site(rules, "a1 a2 b1 b2")...)
				cfg := web(2)
				cfg.MaxPer["rack"] = test.perRack
				cfg.MaintenanceLead = 20 * time.Minute
				p := start(c, cfg)
				p.awaitReady(t, time.Minute)
				requireTasksBetween(p, test.least, test.most)

				before := p.Status()
				hosts := []string{p.replica(0).Host, p.replica(1).Host}
				announceMaintenance(c, 25*time.Minute, hosts...)
				c.Advance(4 * time.Minute)
				require.Equal(t, before, p.Status())

				p.restart()
				c.Advance(15 * time.Minute)
				p.awaitReady(t, 0)
				require.NotContains(t, hosts, p.replica(0).Host)
				require.NotContains(t, hosts, p.replica(1).Host)
			})
		})
	}
}

func TestReplicaStaysIfItHasNowhereToGo(t *testing.T) {
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		c := offertest.New(t, site(rules, "a1 b1")...)
		p := start(c, web(1))
		p.awaitReady(t, time.Minute)
		old := p.replica(0)

		announceMaintenance(c, 20*time.Minute, "a1", "b1")
		c.Advance(12 * time.Minute)
		require.Contains(t, p.replica(0).Why, "imminent maintenance: 2")

		require.NoError(t, c.Operate(msg.UpdateMaintenance{}))
		p.scale(2)
		p.awaitReady(t, 2*time.Minute)
		c.Advance(2 * time.Minute)
		require.Equal(t, old, p.replica(0))
	})
}

func TestReplicaWithNowhereToGoHoldsNoOtherBack(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 a2 b1 b2")...)
	p := start(c, web(2))
	p.awaitReady(t, time.Minute)
	first, second := p.replica(0), p.replica(1)

	rack := first.Host[:1]
	announceMaintenance(c, 4*time.Minute, rack+"1", rack+"2", second.Host)
	c.Advance(3 * time.Minute)
	p.awaitReady(t, 0)
	require.Equal(t, first.Task, p.replica(0).Task)
	require.NotEqual(t, second.Host, p.replica(1).Host)
}

func TestBadVersionStopsOnlyOneReplica(t *testing.T) {
	for bad, cfg := range map[string]replicas.Config{"crash": web(3), "sick": database(3)} {
		t.Run(bad, func(t *testing.T) {
			plain := cfg.Task
			cfg.Task = func(r replicas.Replica) msg.TaskInfo {
				task := plain(r)
				if bad == "sick" {
					task.HealthCheck = &msg.HealthCheckInfo{CheckInfo: msg.CheckInfo{TCP: &msg.TCPCheck{Port: r.Ports[0]}}}
				}
				return task
			}

			c := offertest.New(t, site(v2, "a1 b1 c1")...)
			p := start(c, cfg)
			p.awaitReady(t, time.Minute)

			p.deploy(bad)
			c.Advance(2 * time.Minute)
			c.Fail(p.replica(2).Task, "restarts with its old version")
			c.Advance(time.Minute)
			requireTasksBetween(p, 2, 3)

			p.restart()
			c.Advance(3 * time.Minute)
			require.Contains(t, p.replica(0).Why, "last failure")
			for _, r := range p.Status().Replicas[1:] {
				require.Equal(t, "v1", r.Version)
				require.Equal(t, "the rollout waits for replica 0", r.Why)
			}

			p.deploy("v3")
			p.awaitReady(t, 90*time.Second)
		})
	}
}

func TestNewVersionMayNeedOtherResources(t *testing.T) {
	c := offertest.New(t, offertest.WithRules(v2), offertest.WithAgents(1, agentSize), offertest.WithAgents(2, agentSize+";gpus:1"))
	cfg := web(2)
	cfg.MaxPer = nil
	p := start(c, cfg)
	p.awaitReady(t, time.Minute)

	p.cfg.Needs = resource.MustParse("cpus:1;mem:64;disk:10;gpus:1;ports:[31000-31000]")
	p.cfg.VolumeMiB = 50
	require.ErrorContains(t, p.Update(p.cfg), "new Config.Version")

	p.deploy("v2")
	p.awaitReady(t, time.Minute)
	require.Equal(t, []int{31001}, p.replica(1).Ports)
	require.Equal(t, "cpus:1; disk:60; gpus:1; mem:64; ports:2", p.tasks()[1].Info.Resources.Quantities().String())
}
