package replicas_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/offertest"
)

// startJudged starts a healthy database. Each second, isHealthy decides on the check of each member.
func startJudged(t *testing.T, count int, isHealthy func(*offertest.Task) bool) *program {
	judged := offertest.WithTasks(func(task *offertest.Task) {
		var judge func()
		judge = func() {
			task.SetHealthy(isHealthy(task))
			task.After(time.Second, judge)
		}
		task.After(0, judge)
		task.Running()
	})

	p := start(offertest.New(t, site(v2, agentNames(count), judged)...), quorum(count))
	p.awaitReady(t, time.Minute)
	return p
}

// running returns the number of tasks of a version that really run.
func (p *program) running(version string) (count int) {
	for _, task := range p.tasks() {
		if task.Info.Command.Value == version {
			count++
		}
	}
	return count
}

func (p *program) second() int { return int(p.c.Elapsed() / time.Second) }

// While most members have the bad version, the database has a leader for some seconds, and then none. The fix comes at any phase.
func TestFixReachesADatabaseThatKeepsElecting(t *testing.T) {
	for name, deploy := range map[string]func(*program, string){"Update": (*program).deploy, "restart": (*program).deployByRestart} {
		for _, rhythm := range long.OrFirst(t, 1, []struct{ up, down int }{{2, 8}, {3, 15}, {4, 4}}) {
			period := rhythm.up + rhythm.down

			for phase := 0; phase < period; phase += long.Or(t, 1, 9) {
				t.Run(fmt.Sprintf("%s %+v phase %d", name, rhythm, phase), func(t *testing.T) {
					var p *program
					p = startJudged(t, 3, func(*offertest.Task) bool {
						return p == nil || p.running("v2") >= 2 || p.second()%period < rhythm.up
					})

					p.c.Advance(time.Duration(4*period+phase) * time.Second)
					deploy(p, "v2")
					p.await(t, 3*time.Minute, func() bool { return p.running("v2") == 3 && p.Status().Ready == 3 })
				})
			}
		}
	}
}

func (p *program) deployByRestart(version string) {
	p.cfg.Version = version
	p.restart()
}

// Four of five members serve at any time, so there is no outage, however long that goes on.
func TestBadVersionSparesMembersThatMissChecksInTurn(t *testing.T) {
	for _, deploy := range long.OrFirst(t, 1, []func(*program, string){(*program).deploy, (*program).deployByRestart}) {
		var p *program
		p = startJudged(t, 5, func(task *offertest.Task) bool {
			return p == nil || task.Info.Command.Value == "v1" && p.second()%5 != indexOf(task.Info)
		})
		p.c.Advance(3 * time.Minute)

		deploy(p, "bad")
		p.c.Advance(3 * time.Minute)
		require.Equal(t, 4, p.running("v1"))
	}
}

// The members never pass their checks for long, but a majority has served ever since one brief election.
func TestOldElectionIsNoOutage(t *testing.T) {
	for _, count := range long.OrFirst(t, 1, []int{3, 5}) {
		var p *program
		hasLeader := true
		p = startJudged(t, count, func(task *offertest.Task) bool {
			return p == nil || hasLeader && task.Info.Command.Value == "v1" && p.second()%5 != indexOf(task.Info)
		})

		hasLeader = false
		p.c.Advance(3 * time.Second)
		hasLeader = true
		p.c.Advance(3 * time.Minute)

		p.deploy("bad")
		p.c.Advance(3 * time.Minute)
		require.Equal(t, count-1, p.running("v1"))
	}
}

// A long outage has just ended when a bad version arrives. The election after the first stop must not count as a part of that outage.
func TestElectionAfterAnOutageStopsNoSecondMember(t *testing.T) {
	hasLeader := true
	p := startJudged(t, 3, func(task *offertest.Task) bool { return hasLeader && task.Info.Command.Value == "v1" })
	loseLeader := func(d time.Duration) {
		hasLeader = false
		p.c.Advance(d)
		hasLeader = true
	}

	loseLeader(3 * time.Minute)
	p.c.Advance(2 * time.Second)
	p.deploy("bad")
	p.await(t, time.Minute, func() bool { return p.running("v1") < 3 })

	loseLeader(3 * time.Second)
	p.c.Advance(time.Minute)
	require.Equal(t, 2, p.running("v1"))
}

// Checks pass for 10 seconds, and fail for 10. So no member is ever ready for MinReady, and only a lower one lets the rollout go on.
func TestWhyNamesTheMinReadyThatPausesARollout(t *testing.T) {
	cfg := quorum(3)
	cfg.MinReady = 30 * time.Second

	c := offertest.New(t, site(v2, "a1 b1 c1")...)
	p := start(c, cfg)
	p.awaitReady(t, time.Minute)
	c.Advance(time.Minute)

	elect := func(times int) {
		for phase := range 2 * times {
			for _, task := range p.tasks() {
				task.SetHealthy(phase%2 == 1)
			}
			c.Advance(10 * time.Second)
		}
	}

	p.deploy("v2")
	elect(10)
	require.Equal(t, "the rollout waits for replica 0, which must stay ready for MinReady (30s)", p.replica(2).Why)

	p.cfg.MinReady = 5 * time.Second
	require.NoError(t, p.Update(p.cfg))
	elect(10)
	require.Equal(t, "v2", p.replica(2).Version)
}
