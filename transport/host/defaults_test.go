package host_test

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// plainCluster has a master, and an agent with room for one task. Nothing in it sets a timeout.
type plainCluster struct {
	t     *testing.T
	net   *inproc.Network
	nodes sync.WaitGroup

	starts, running, overlaps atomic.Int32
}

var noLog = host.WithLogger(slog.New(slog.DiscardHandler))

func startPlainCluster(t *testing.T, cfg master.Config) *plainCluster {
	c := &plainCluster{t: t, net: inproc.NewLive(inproc.Config{})}
	t.Cleanup(c.nodes.Wait)

	c.nodes.Go(func() { _ = host.RunMaster(t.Context(), c.net, cfg, noLog) })
	synctest.Wait()

	worker := agent.Config{Info: msg.AgentInfo{Hostname: "worker", Resources: resource.MustParse("cpus:1;mem:64")}}
	executors := host.Executors{"serve": host.Func(c.serve)}
	c.nodes.Go(func() { _ = host.RunAgent(t.Context(), c.net, worker, executors, host.As("worker"), noLog) })
	return c
}

// serve needs two seconds to end.
func (c *plainCluster) serve(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
	c.starts.Add(1)
	if c.running.Add(1) > 1 {
		c.overlaps.Add(1)
	}
	defer c.running.Add(-1)

	<-ctx.Done()
	time.Sleep(2 * time.Second)
	return nil, ctx.Err()
}

// schedule runs a scheduler with the plainest FrameworkInfo until stop is called.
func (c *plainCluster) schedule(name msg.Node) (s *oneServer, stop func()) {
	ctx, stop := context.WithCancel(c.t.Context())
	s = &oneServer{}

	info := msg.FrameworkInfo{Name: string(name), Roles: []role.Name{"web"}}
	c.nodes.Go(func() { assert.NoError(c.t, host.RunScheduler(ctx, c.net, info, s, host.As(name), noLog)) })
	time.Sleep(10 * time.Second)
	return s, stop
}

// oneServer launches one task.
type oneServer struct {
	framework.NopScheduler
	launched bool
	driver   atomic.Pointer[framework.Driver]
	ended    atomic.Bool
}

func (s *oneServer) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	s.driver.Store(&d)
	task := msg.TaskInfo{ID: "server", Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "serve"}}

	for _, o := range offers {
		p := framework.Plan(d, o)
		s.launched = s.launched || p.Launch(task)
		_ = p.Answer()
	}
}

func (s *oneServer) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	if status.State.Terminal() {
		s.ended.Store(true)
	}
}

func TestTasksSurviveABrokenLinkByDefault(t *testing.T) {
	for _, node := range []msg.Node{"web", "worker"} {
		t.Run(string(node), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := startPlainCluster(t, master.Config{})
				s, _ := c.schedule("web")

				c.net.Break(node, "master")
				time.Sleep(10 * time.Minute)
				require.EqualValues(t, 1, c.running.Load())
				require.False(t, s.ended.Load())
			})
		})
	}
}

func TestTasksOutliveTheirSchedulerForFiveMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startPlainCluster(t, master.Config{})
		_, stop := c.schedule("web")

		stop()
		time.Sleep(4 * time.Minute)
		require.EqualValues(t, 1, c.running.Load())
		time.Sleep(2 * time.Minute)
		require.Zero(t, c.running.Load())
	})
}
