package replicas_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/reservation"
)

func clustered(count int) replicas.Config {
	cfg := database(count)
	cfg.Clustered = true
	return cfg
}

// addresses returns what Replica.Peers should have.
func addresses(status replicas.Status) (peers []replicas.Replica) {
	for _, r := range status.Replicas {
		peers = append(peers, replicas.Replica{Index: r.Index, Host: r.Host, Ports: r.Ports, Volume: r.Volume})
	}
	return peers
}

// requireStarts checks the calls of Config.Task since the last check.
func requireStarts(t *testing.T, p *program, count int, joins bool, peers []replicas.Replica) {
	t.Helper()
	require.Len(t, p.starts, count)
	for _, r := range p.starts {
		require.Equal(t, joins, r.Joins)
		require.Equal(t, peers, r.Peers)
	}
	p.starts = nil
}

func TestFoundersStartTogetherAndLaterVolumesJoin(t *testing.T) {
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		c := offertest.New(t, site(rules, "a1 b1 c1")...)
		c.StopAgent("c1")
		p := start(c, clustered(3))
		c.Advance(time.Minute)
		p.restart()
		c.Advance(time.Minute)
		require.Empty(t, p.starts)
		require.Contains(t, p.replica(0).Why, "the first start waits until all replicas are placed, and replica 2")

		c.RestartAgent("c1")
		p.awaitReady(t, time.Minute)
		requireStarts(t, p, 3, false, addresses(p.Status()))

		c.StopAgent("c1")
		p.restart()
		c.Fail(p.replica(0).Task, "restarts without its peer")
		c.Advance(10 * time.Second)
		requireStarts(t, p, 1, false, addresses(p.Status()))

		c.RestartAgent("c1")
		require.NoError(t, p.Abandon(p.replica(2).Volume))
		p.awaitReady(t, time.Minute)
		requireStarts(t, p, 1, true, addresses(p.Status()))

		p.restart()
		c.Fail(p.replica(2).Task, "still joins")
		p.awaitReady(t, time.Minute)
		requireStarts(t, p, 1, true, addresses(p.Status()))
	})
}

func TestServiceNeverFoundsTwice(t *testing.T) {
	for _, cfg := range []replicas.Config{clustered(2), database(2)} {
		p := start(offertest.New(t, site(v2, "a1 b1")...), cfg)
		p.awaitReady(t, time.Minute)

		p.scale(0)
		for _, r := range p.Status().Replicas {
			require.NoError(t, p.Abandon(r.Volume))
		}
		p.c.Advance(time.Minute)

		p.starts = nil
		p.cfg.Clustered = true
		p.cfg.Count = 1
		p.restart()
		p.awaitReady(t, time.Minute)
		requireStarts(t, p, 1, true, addresses(p.Status()))
	}
}

func TestFounderThatStartsLateGetsTheListOfFounders(t *testing.T) {
	p := newProgram(offertest.New(t, site(v2, "a1 b1 c1")...), clustered(3))
	p.cfg.Version = "crash"
	p.start()
	p.c.Advance(30 * time.Second)
	founders := addresses(p.Status())

	p.scale(1)
	p.starts = nil
	p.cfg.Version = "v2"
	p.restart()
	p.awaitReady(t, time.Minute)
	requireStarts(t, p, 1, false, founders)

	p.deploy("v3")
	p.awaitReady(t, time.Minute)
	requireStarts(t, p, 1, false, founders[:1])
}

// loseState starts a new program without the state, beside the old framework. It returns the old program.
func loseState(t *testing.T, c *offertest.Cluster, cfg replicas.Config, meanwhile func(old *program)) (old, fresh *program) {
	old = start(c, cfg)
	old.awaitReady(t, time.Minute)
	c.KillScheduler(cfg.Name)
	meanwhile(old)

	fresh = start(c, cfg)
	c.Advance(2 * time.Minute)
	return old, fresh
}

func (p *program) tearDown() {
	must(0, p.c.Operate(msg.TeardownFramework{Framework: p.Framework().ID}))
}

func TestLostStateFoundsNothing(t *testing.T) {
	for name, meanwhile := range map[string]func(*program){
		"the old tasks run":    func(*program) {},
		"the volumes are idle": (*program).tearDown,
		"the old machines are full": func(old *program) {
			addBacklog(old.c, v2)
			old.c.Advance(time.Minute)
			old.c.AddAgent("d1", agentSize)
			old.c.AddAgent("e1", agentSize)
		},
	} {
		t.Run(name, func(t *testing.T) {
			long.Unless(t, name, "the volumes are idle", "the old tasks run")
			cfg := clustered(2)
			cfg.MaxPer = map[string]int{"hostname": 1}
			c := offertest.New(t, site(v2, "a1 a2 a3 b1 b2 b3")...)
			old, p := loseState(t, c, cfg, meanwhile)

			p.restart()
			c.Advance(10 * time.Minute)
			require.Empty(t, p.starts)
			require.Regexp(t, "unknown volume db-0-.*tear down the old framework and call Adopt", p.replica(1).Why)

			p.adoptAll(old.Status())
			_ = c.Operate(msg.TeardownFramework{Framework: old.Framework().ID}) // it may be gone
			p.awaitReady(t, time.Minute)
			requireStarts(t, p, 2, true, addresses(old.Status()))
		})
	}
}

func TestDestroyingTheOldVolumesAllowsANewFounding(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 b1")...)
	old, p := loseState(t, c, clustered(1), (*program).tearDown)
	require.Empty(t, p.starts)

	home := old.replica(0).Host
	for _, agent := range c.Snapshot().Agents {
		if string(agent.Name) == home {
			destroy := reservation.Destroy{Volumes: agent.Total.PersistentVolumes()}
			require.NoError(t, c.Operate(msg.ChangeAgent{Agent: agent.ID, Op: destroy}))
		}
	}

	p.awaitReady(t, 2*time.Minute)
	requireStarts(t, p, 1, false, addresses(p.Status()))
}

func TestStatelessServiceMustStopBeforeItIsFounded(t *testing.T) {
	p := start(offertest.New(t, site(v2, "a1 b1")...), web(2))
	p.awaitReady(t, time.Minute)

	next := p.cfg
	next.Version = "v2"
	next.VolumeMiB = 100
	next.Clustered = true
	require.ErrorContains(t, p.Update(next), "scale to 0 first")

	p.scale(0)
	p.c.Advance(10 * time.Second)
	p.starts = nil
	p.cfg = next
	p.scale(2)
	p.awaitReady(t, time.Minute)
	requireStarts(t, p, 2, false, addresses(p.Status()))
}

func TestFoundersJoinOnceTheClusterHasBeenHealthy(t *testing.T) {
	for _, count := range []int{1, 3} {
		p := start(offertest.New(t, site(v2, "a1 b1 c1")...), quorum(count))
		p.awaitReady(t, time.Minute)
		requireStarts(t, p, count, false, addresses(p.Status()))

		p.c.KillScheduler("db")
		for _, task := range p.tasks() {
			task.Fail("its directory may be empty now")
		}
		p.start()
		p.c.Advance(time.Minute)
		requireStarts(t, p, count, true, addresses(p.Status()))
	}
}

// Earlier releases kept the founders of a healthy cluster. One of them is down during the upgrade.
func TestFoundersOfAnEarlierReleaseJoin(t *testing.T) {
	c := offertest.New(t, site(v2, "a1 b1 c1")...)
	p := start(c, quorum(3))
	p.awaitReady(t, time.Minute)
	c.KillScheduler("db")

	p.saved = bytes.ReplaceAll(p.saved, []byte(`"stage":"created"`), []byte(`"stage":"created","membership":"founder"`))
	p.saved = withoutFields(p.saved, 2)
	p.starts = nil
	c.KillAgent("c1")
	p.start()
	c.Advance(time.Minute)

	c.RestartAgent("c1")
	p.awaitReady(t, time.Minute)
	requireStarts(t, p, 1, true, addresses(p.Status()))
}
