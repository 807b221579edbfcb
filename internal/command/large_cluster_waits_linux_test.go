package command

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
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

// measure plays a scene, and reports the longest wait of a call and the number of messages to each agent.
func (c *busyCluster) measure(scene string, play func()) {
	const aftermath = 5 * time.Second // for the cycles and messages that the scene has caused

	began := time.Now()
	stopProbe := startWaitProbe(c.b, c.master.address)
	play()
	time.Sleep(aftermath)

	c.b.ReportMetric(stopProbe().Seconds(), "wait-s/"+scene)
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

// tearDown does not wait for the last tasks, because a driver that has no connection at that moment sends no teardown.
func (c *busyCluster) tearDown() {
	few := c.runningTasks.Load() / 50
	for _, team := range c.teams {
		team.tearDown()
	}
	c.await("the end of the tasks", func() bool { return c.runningTasks.Load() <= few })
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
}

// asWaitProbe is a variable with a master's address. It turns the test binary into a probe, because a goroutine beside thousands of busy
// agents would measure their load.
const asWaitProbe = "PROFFER_TEST_WAIT_PROBE"

func init() {
	if address := os.Getenv(asWaitProbe); address != "" {
		runWaitProbe(address)
		os.Exit(0)
	}
}

// runWaitProbe repeats a cheap call until SIGTERM, and prints its longest wait in nanoseconds.
func runWaitProbe(address string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	fmt.Println("ready")

	const pause = 20 * time.Millisecond
	var longest time.Duration
	for ctx.Err() == nil {
		began := time.Now()
		for !answersWeights(address) {
			time.Sleep(pause) // a new master does not lead yet
		}

		longest = max(longest, time.Since(began))
		time.Sleep(pause)
	}
	fmt.Println(longest.Nanoseconds())
}

// answersWeights uses plain HTTP, because mesosv1.Client would give up during a long stall.
func answersWeights(address string) bool {
	answer, err := http.Get("http://" + address + "/weights")
	if err != nil {
		log.Panic(err)
	}
	defer answer.Body.Close()

	_, err = io.Copy(io.Discard, answer.Body)
	return err == nil && answer.StatusCode == http.StatusOK
}

func startWaitProbe(b *testing.B, address string) (stop func() (longest time.Duration)) {
	probe := exec.CommandContext(b.Context(), os.Args[0])
	probe.Env = append(os.Environ(), asWaitProbe+"="+address)
	probe.Stderr = os.Stderr
	probe.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	pipe, err := probe.StdoutPipe()
	require.NoError(b, err)
	require.NoError(b, probe.Start())

	out := bufio.NewReader(pipe)
	_, err = out.ReadString('\n')
	require.NoError(b, err, "the probe did not start")

	return func() (longest time.Duration) {
		require.NoError(b, probe.Process.Signal(syscall.SIGTERM))
		_, err := fmt.Fscan(out, &longest)
		require.NoError(b, err)
		require.NoError(b, probe.Wait())
		return longest
	}
}
