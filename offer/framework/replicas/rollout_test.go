package replicas_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// withQuorum makes the tasks of a version healthy only while two of them run. Those of the broken version are never healthy.
func withQuorum(p *program, broken *string) {
	var judge func()
	judge = func() {
		working := 0
		for _, task := range p.tasks() {
			if task.Info.Command.Value != *broken {
				working++
			}
		}

		for _, task := range p.tasks() {
			task.SetHealthy(working >= 2 && task.Info.Command.Value != *broken)
		}
		p.c.After(200*time.Millisecond, judge)
	}
	judge()
}

func TestFixReachesAllUnhealthyReplicas(t *testing.T) {
	for name, deploy := range map[string]func(p *program, breakAll func()){
		"by Update": func(p *program, breakAll func()) {
			breakAll()
			p.deploy("v2")
		},
		"by a program that was down when they broke": func(p *program, breakAll func()) {
			p.c.KillScheduler("db")
			breakAll()
			p.cfg.Version = "v2"
			p.start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := start(offertest.New(t, site(v2, "a1 b1 c1")...), checked(3))
			broken := ""
			withQuorum(p, &broken)
			p.awaitReady(t, time.Minute)

			deploy(p, func() {
				broken = "v1"
				p.c.Advance(30 * time.Second)
			})
			p.awaitReady(t, 30*time.Second)
		})
	}
}

func TestBadVersionSparesReplicasThatItBreaks(t *testing.T) {
	p := start(offertest.New(t, site(v2, "a1 b1")...), checked(2))
	broken := "v2"
	withQuorum(p, &broken)
	p.awaitReady(t, time.Minute)
	survivor := p.replica(1).Task

	p.cfg.Version = "v2"
	p.restart()
	p.c.Advance(time.Minute)
	require.Contains(t, p.replica(1).Why, "unhealthy")

	p.restart()
	p.c.Advance(time.Minute)
	require.Equal(t, survivor, p.replica(1).Task)
}

func TestBadVersionSparesAReplicaThatAwaitsItsFirstCheck(t *testing.T) {
	p := start(offertest.New(t, site(v2, "a1 b1 c1")...), checked(3))
	p.awaitReady(t, time.Minute)

	p.c.Fail(p.replica(0).Task, "once")
	p.c.Fail(p.replica(1).Task, "once")
	p.c.Advance(1500 * time.Millisecond)
	p.deploy("sick")
	p.c.Advance(time.Minute)
	require.Equal(t, "v1", p.replica(1).Version)
}

// crashingAfter lets tasks of a version fail after some time, from when it is set.
func crashingAfter(d time.Duration, version *string) offertest.Option {
	return offertest.WithTasks(func(task *offertest.Task) {
		task.Running()
		if task.Info.Command.Value == *version {
			task.After(d, func() { task.Fail("expired") })
		}
	})
}

func TestFixReachesCrashingReplicasWhileAMachineIsDown(t *testing.T) {
	for _, lifetime := range []time.Duration{time.Second, 20 * time.Second} {
		for _, delay := range long.OrFirst(t, 1, []time.Duration{0, 30 * time.Second, 10 * time.Minute}) {
			expired := ""
			c := offertest.New(t, site(v2, "a1 b1 c1", crashingAfter(lifetime, &expired))...)
			p := start(c, database(3))
			p.awaitReady(t, time.Minute)

			c.StopAgent(msg.Node(p.replica(0).Host))
			expired = "v1"
			for _, task := range p.tasks() {
				task.Fail("expired")
			}
			c.Advance(delay)
			if delay == 0 && lifetime > 5*time.Second {
				continue // they serve again before they crash for the second time
			}

			c.Advance(100 * time.Millisecond)
			p.deploy("v2")
			p.await(t, time.Minute, func() bool { return p.Status().Ready == 2 })
		}
	}
}

func TestMinReadyConfinesAVersionThatFailsLate(t *testing.T) {
	for minReady, reached := range map[time.Duration]int{0: 3, 30 * time.Second: 1} {
		bad := "v2"
		c := offertest.New(t, site(v2, "a1 b1 c1", crashingAfter(20*time.Second, &bad))...)
		cfg := database(3)
		cfg.MinReady = minReady
		p := start(c, cfg)
		c.Advance(time.Minute)

		p.deploy(bad)
		c.Advance(5 * time.Minute)
		upgraded := 0
		for _, r := range p.Status().Replicas {
			if r.Version == bad {
				upgraded++
			}
		}
		require.Equal(t, reached, upgraded)

		p.deploy("v1")
		p.awaitReady(t, 2*time.Minute)
	}
}

// An agent keeps the updates for a scheduler that is away, and then sends them one at a time, oldest first.
func TestRepairIgnoresOutdatedHealth(t *testing.T) {
	for _, latency := range long.OrFirst(t, 1, []time.Duration{time.Millisecond, 20 * time.Millisecond}) {
		for reached, history := range map[int][]bool{1: {false, true}, 3: {false, true, false}} {
			c := offertest.New(t, site(v2, "a1 b1 c1", offertest.WithLatency(latency, 0))...)
			p := start(c, checked(3))
			p.awaitReady(t, time.Minute)

			c.KillScheduler("db")
			for _, isHealthy := range history {
				for _, task := range p.tasks() {
					task.SetHealthy(isHealthy)
				}
				c.Advance(30 * time.Second)
			}

			p.starts = nil
			p.cfg.Version = "sick"
			p.start()
			c.Advance(time.Minute)
			require.Len(t, p.starts, reached, "health %v, latency %v", history, latency)
		}
	}
}

// elect fails the checks of all tasks for three seconds.
func elect(p *program) {
	for _, task := range p.tasks() {
		task.SetHealthy(false)
		p.c.After(3*time.Second, func() { task.SetHealthy(true) })
	}
}

func TestElectionStopsNoSecondMember(t *testing.T) {
	var p *program
	electAtEachUpgrade := offertest.WithTasks(func(task *offertest.Task) {
		task.Running()
		if task.Info.Command.Value == "v2" {
			task.After(0, func() { elect(p) })
		}
	})

	for name, test := range map[string]struct {
		minReady time.Duration
		before   func(*program)
	}{
		"after the first start": {2 * time.Minute, elect},
		"after two crashes": {0, func(p *program) {
			for range 2 {
				p.c.Fail(p.replica(2).Task, "no quorum to join yet")
				p.c.Advance(time.Minute)
			}
		}},
		"when the version arrives": {0, func(p *program) {
			elect(p)
			p.c.Advance(2 * time.Second)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			long.Unless(t, name, "when the version arrives")
			for _, cfg := range []replicas.Config{quorum(3), checked(3)} {
				cfg.MinReady = test.minReady
				p = start(offertest.New(t, site(v2, "a1 b1 c1", electAtEachUpgrade)...), cfg)
				p.awaitReady(t, time.Minute)

				test.before(p)
				requireTasksBetween(p, 2, 3)
				p.deploy("v2")
				p.awaitReady(t, 10*time.Minute)
			}
		})
	}
}

func TestPartitionedMembersAreUpgradedOneAtATime(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 b1 c1")...)
	cfg := quorum(3)
	cfg.MinReady = time.Hour
	p := start(c, cfg)
	p.awaitReady(t, time.Minute)

	heals := []func(){c.Partition("a1", "master"), c.Partition("b1", "master")}
	c.Advance(12 * time.Minute)
	p.deploy("v2")
	c.Advance(time.Minute)

	requireTasksBetween(p, 2, 3)
	for _, heal := range heals {
		heal()
	}
	c.Advance(5 * time.Minute)
	require.LessOrEqual(t, len(p.starts), 4)
}

func TestRolloutWaitsForAMemberThatHasJustRestarted(t *testing.T) {
	for name, deploy := range map[string]func(*program){
		"by Update": func(p *program) { p.deploy("v2") },
		"by a restart": func(p *program) {
			p.cfg.Version = "v2"
			p.restart()
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := quorum(3)
			cfg.MinReady = 2 * time.Minute
			p := start(offertest.New(t, site(v2, "a1 b1 c1")...), cfg)
			p.c.Advance(3 * time.Minute)

			p.c.Fail(p.replica(2).Task, "crashed")
			p.c.Advance(5 * time.Second)
			tasks := p.tasks()

			deploy(p)
			p.c.Advance(110 * time.Second)
			require.Equal(t, tasks, p.tasks())
			require.Contains(t, p.replica(0).Why, "the rollout waits for replica")

			p.c.Advance(20 * time.Second)
			require.Equal(t, "v2", p.replica(0).Version)
		})
	}
}

func TestRolloutByARestartBeginsAtOnceUnlessClustered(t *testing.T) {
	for _, cfg := range []replicas.Config{web(3), checked(3)} {
		cfg.MinReady = 2 * time.Minute
		p := start(offertest.New(t, site(v2, "a1 b1 c1")...), cfg)
		p.c.Advance(3 * time.Minute)

		p.cfg.Version = "v2"
		p.restart()
		p.c.Advance(10 * time.Second)
		require.Equal(t, "v2", p.replica(0).Version, cfg.Name)
		require.Equal(t, "v1", p.replica(1).Version, cfg.Name)
	}
}

func TestFixReachesMembersThatFlap(t *testing.T) {
	flapping := offertest.WithTasks(func(task *offertest.Task) {
		task.Running()

		var flap func(isHealthy bool)
		flap = func(isHealthy bool) {
			task.SetHealthy(isHealthy)
			task.After(time.Duration(3+indexOf(task.Info))*time.Second, func() { flap(!isHealthy) })
		}
		if task.Info.Command.Value == "v1" {
			flap(true)
		}
	})

	cfg := quorum(3)
	cfg.MinReady = 30 * time.Second
	p := start(offertest.New(t, site(v2, "a1 b1 c1", flapping)...), cfg)
	p.c.Advance(time.Minute)

	p.deploy("v2")
	p.awaitReady(t, 3*time.Minute)
}
