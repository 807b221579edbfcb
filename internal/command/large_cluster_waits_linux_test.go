package command

import (
	"context"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A busyCluster is a real master with real agents and scheduler drivers. large_cluster_teams_linux_test.go describes its workload.
type busyCluster struct {
	b        *testing.B
	ctx      context.Context
	nodes    sync.WaitGroup
	registry string
	master   loadedMaster
	agents   int
	teams    []*busyTeam

	joins, subscriptions, messagesToAgents atomic.Int64 // in the current scene
	runningTasks                           atomic.Int64
	killedTasks                            atomic.Int64 // their executors have ended without Shutdown
}

func measureWaits(b *testing.B, agents, teams int) {
	ctx, cancel := context.WithCancel(b.Context())
	c := &busyCluster{b: b, ctx: ctx, registry: b.TempDir(), agents: agents}
	defer c.nodes.Wait()
	defer cancel()

	c.master = startLoadedMaster(b, c.registry, "127.0.0.1:0")
	defer func() { c.master.kill() }()

	for i := range teams {
		c.teams = append(c.teams, newBusyTeam(c, i))
	}
	for i := range agents {
		c.startAgent(i)
	}
	c.awaitCount("agents", &c.joins, agents)
	c.setQuota()

	c.measure("fill", c.fill)
	c.measure("backlogs", func() { time.Sleep(5 * time.Second) })
	c.measure("reconnect", c.reconnect)

	c.master.kill()
	c.master = startLoadedMaster(b, c.registry, c.master.address)
	c.measure("failover", c.awaitReturn)
	c.measure("teardown", c.tearDown)
	c.tearDownTheRest()
}

// measure plays a scene, and reports the longest waits of an operator and a scheduler, and the number of messages to each agent.
func (c *busyCluster) measure(scene string, play func()) {
	const aftermath = 5 * time.Second // for the cycles and messages that the scene has caused

	began := time.Now()
	stopProbe := startWaitProbe(c.b, c.master.address)
	play()
	time.Sleep(aftermath)

	longest := stopProbe()
	c.b.ReportMetric(longest.operator.Seconds(), "wait-s/"+scene)
	c.b.ReportMetric(longest.scheduler.Seconds(), "scheduler-wait-s/"+scene)
	c.b.ReportMetric(float64(c.messagesToAgents.Swap(0))/float64(c.agents), "messages/"+scene)
	c.b.Logf("%s took %.0f s; %d tasks run", scene, time.Since(began).Seconds(), c.runningTasks.Load())

	c.joins.Store(0)
	c.subscriptions.Store(0)
}

func (c *busyCluster) awaitCount(what string, count *atomic.Int64, want int) {
	c.await(what, func() bool { return count.Load() >= int64(want) })
}

func (c *busyCluster) await(what string, isDone func() bool) {
	require.Eventually(c.b, isDone, 10*time.Minute, 50*time.Millisecond, "waiting for %s", what)
}

// fill lets all teams arrive within a second. Quota, kept room and the idle pool leave some CPUs free.
func (c *busyCluster) fill() {
	for _, team := range c.teams {
		team.startScheduler()
		time.Sleep(time.Second / time.Duration(len(c.teams)))
	}

	c.awaitCount("schedulers", &c.subscriptions, len(c.teams))
	c.awaitCount("tasks", &c.runningTasks, c.agents*busyTasksPerAgent*9/10)
}

func (c *busyCluster) reconnect() {
	for _, team := range c.teams {
		team.startScheduler()
	}
	c.awaitCount("schedulers", &c.subscriptions, len(c.teams))
}

func (c *busyCluster) awaitReturn() {
	c.awaitCount("agents", &c.joins, c.agents)
	c.awaitCount("schedulers", &c.subscriptions, len(c.teams))
}

// tearDown does not wait for the last tasks, because a driver that has no connection at that moment sends no teardown. On a busy machine
// these can be many, so it also gives up after a minute.
func (c *busyCluster) tearDown() {
	few := c.runningTasks.Load() / 50
	deadline := time.Now().Add(time.Minute)
	for _, team := range c.teams {
		team.tearDown()
	}
	c.await("the end of the tasks", func() bool { return c.runningTasks.Load() <= few || time.Now().After(deadline) })
}

// tearDownTheRest removes the frameworks of such drivers as an operator, and requires that no task is left.
func (c *busyCluster) tearDownTheRest() {
	for _, team := range c.teams {
		team.mu.Lock()
		form := url.Values{"frameworkId": {string(team.id)}}
		team.mu.Unlock()

		answer, err := http.PostForm("http://"+c.master.address+"/teardown", form) // most are refused, because they are gone
		require.NoError(c.b, err)
		require.NoError(c.b, answer.Body.Close())
		if answer.StatusCode == http.StatusOK {
			c.b.Logf("the teardown of %s had not arrived", team.name)
		}
	}

	c.await("the end of all tasks", func() bool { return c.runningTasks.Load() == 0 })
	c.b.Logf("the executors of %d tasks were killed before their Shutdown", c.killedTasks.Load())
}
