package mesosv1_test

import (
	"context"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// cluster is a master that serves HTTP on a loopback socket, and one agent.
type cluster struct {
	*httptest.Server
	api   *mesosv1.Server
	node  *host.MasterNode
	agent *host.AgentNode
	stop  func() // ends master and agent
}

// wrapped opens a master behind a Server.
func wrapped(ctx context.Context, inner *inproc.Network, cfg master.Config, o mesosv1.Options) (*mesosv1.Server, *host.MasterNode, error) {
	var node atomic.Pointer[host.MasterNode]
	o.Leading = func() bool { n := node.Load(); return n != nil && n.Leading() }
	o.Hand = func(e msg.Envelope, answered func(error)) { node.Load().Hand(e, answered) }
	if o.Ask == nil {
		o.Ask = func(ctx context.Context, principal string, call msg.OperatorCall) (master.Result, error) {
			return node.Load().Ask(ctx, principal, call)
		}
	}
	if o.Follow == nil {
		o.Follow = func(ctx context.Context, principal string, queue int, first func(master.EventsResult) error, next func(master.Event) error) error {
			return node.Load().Follow(ctx, principal, queue, first, next)
		}
	}
	api := mesosv1.Wrap(inner, o)
	n, err := host.OpenMaster(ctx, api, cfg)
	node.Store(n)
	return api, n, err
}

func newCluster(t *testing.T, resources string, o mesosv1.Options) *cluster {
	return newClusterWith(t, resources, o, func(*inproc.Network) []host.Option { return nil })
}

// newClusterWith makes a cluster whose agent has options.
func newClusterWith(t *testing.T, resources string, o mesosv1.Options, opts func(*inproc.Network) []host.Option) *cluster {
	ctx, cancel := context.WithCancel(context.Background())
	network := inproc.NewLive(inproc.Config{})
	api, node, err := wrapped(ctx, network, master.Config{}, o)
	require.NoError(t, err)
	work := filepath.ToSlash(t.TempDir())
	var running sync.WaitGroup
	running.Go(func() { _ = node.Run(ctx) })
	cfg := agent.Config{WorkDir: work, Info: msg.AgentInfo{Hostname: "127.0.0.1", IP: "127.0.0.1", Port: 5051, Resources: resource.MustParse(resources)}}
	cfg.Timeouts.RegistrationBackoff = time.Millisecond
	worker, err := host.OpenAgent(ctx, network, cfg, host.Executors{
		"true":  func(host.StartInfo) framework.Executor { return &runner{ends: msg.TaskFinished} },
		"false": func(host.StartInfo) framework.Executor { return &runner{ends: msg.TaskFailed} },
		"sleep": func(host.StartInfo) framework.Executor { return &runner{} },
		"":      func(host.StartInfo) framework.Executor { return &runner{} }, // also of command tasks
	}, opts(network)...)
	require.NoError(t, err)
	running.Go(func() { _ = worker.Run(ctx) })
	c := &cluster{Server: httptest.NewServer(api), api: api, node: node, agent: worker, stop: sync.OnceFunc(func() { cancel(); running.Wait() })}
	t.Cleanup(func() { c.stop(); c.Close() })
	require.Eventually(t, node.Leading, waitFor, tick)
	return c
}

// runner runs a command task: it ends it at once, or waits for its kill.
type runner struct {
	framework.NopExecutor
	ends msg.TaskState // 0, which is STARTING: not before it is killed
}

func (r *runner) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
	if r.ends != 0 {
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: r.ends})
	}
}

func (r *runner) KillTask(d framework.ExecutorDriver, t msg.TaskID, _ msg.KillPolicy) {
	_ = d.SendStatus(msg.TaskStatus{Task: t, State: msg.TaskKilled})
}
