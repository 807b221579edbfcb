package mesosv1test_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// hurried returns a cluster in which a supervisor with a short failover timeout runs its first server.
func hurried(t *testing.T, opts ...offertest.Option) *mesosv1test.Cluster {
	c := mesosv1test.New(t, opts...)
	short := info
	short.FailoverTimeout = time.Minute
	go host.RunScheduler(t.Context(), &mesosv1.Client{URL: c.URL()}, short, &supervisor{})
	c.AwaitTask("server-1", msg.TaskRunning)
	return c
}

// However a subscription breaks, the client has the time to subscribe again, and keeps its task.
func TestAdvanceWaitsForTheClient(t *testing.T) {
	for name, fault := range map[string]func(*mesosv1test.Cluster){
		"lost link":  func(c *mesosv1test.Cluster) { c.LoseLink(c.SchedulerNode("web"), "master") },
		"new master": func(c *mesosv1test.Cluster) { c.KillLeader(); c.Advance(5 * time.Minute); c.StartMaster() },
		"partition": func(c *mesosv1test.Cluster) {
			heal := c.Partition("master", c.SchedulerNode("web"))
			c.Advance(10 * time.Second)
			heal()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := hurried(t)
			fault(c)
			c.Advance(5 * time.Minute)
			c.Do(func(o *offertest.Cluster) { o.CheckTask("server-1", msg.TaskRunning) })
		})
	}
}

// The client asks for the leader before it subscribes, so it cannot return during a pause. Its time to do so must be left afterwards.
func TestALongPauseOfTheMasterIsNoFaultOfTheClient(t *testing.T) {
	long.Only(t, "waits for a client to reconnect")
	t.Parallel()

	short := info
	short.FailoverTimeout = 2 * time.Minute
	start := func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		go host.RunScheduler(ctx, &mesosv1.Client{URL: c.URL()}, short, &supervisor{})
		c.AwaitTask("server-1", msg.TaskRunning)
		return oneServer(c)
	}

	for name, faults := range map[string]string{
		"it resumes":  "1s pause master for 10m",
		"it is ended": "1s pause master for 10m\n3m kill master for 1s",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mesosv1test.CheckScheduler(t, start, offertest.WithFaults(faults), offertest.WithRuns(1))
		})
	}
}

// A client cannot escape from a partition by a new subscription.
func TestAPartitionOutlastsASubscription(t *testing.T) {
	t.Parallel()
	c := hurried(t)
	c.Partition(c.SchedulerNode("web"), "master")
	c.Advance(2 * time.Minute)
	require.Empty(t, c.Tasks())
}

// AwaitTask does not wait in real time for what takes an hour.
func TestAwaitTaskMovesTheClock(t *testing.T) {
	c := hurried(t, offertest.WithTasks(offertest.RunFor(time.Hour)))
	c.AwaitTask("server-1", msg.TaskFinished)
	c.AwaitTask("server-2", msg.TaskRunning)
}

// forgetful is a supervisor that does not kill a lost server that comes back.
type forgetful struct{ supervisor }

func (f *forgetful) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	if s.Task == f.server {
		f.supervisor.StatusUpdate(d, s)
	}
}

// failures is a test that records its failures.
type failures struct {
	*testing.T
	text string
}

func (f *failures) Errorf(format string, args ...any) { f.text += fmt.Sprintf(format, args...) }

// A bug of a client is found over HTTP, and the faults that it does not need are removed.
func TestCheckSchedulerFindsABug(t *testing.T) {
	t.Parallel()
	f := &failures{T: t}
	mesosv1test.CheckScheduler(f, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		c.AllowTimers(0)
		go host.RunScheduler(ctx, &mesosv1.Client{URL: c.URL()}, info, &forgetful{})
		c.AwaitTask("server-1", msg.TaskRunning)
		c.AddAgent("agent-2", "cpus:1;mem:128")
		return oneServer(c)
	}, offertest.WithAgents(1, "cpus:1;mem:128"), offertest.WithFaults("1s rescind number 1 for 1s\n5s cut agent-1 master for 3m"))
	require.Contains(t, f.text, "2 servers run")
	require.Contains(t, f.text, "WithFaults(`\n\t\t5s partition agent-1 master for 3m0s`)")
}
