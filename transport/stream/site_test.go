package stream_test

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

// site is a live cluster. Its frameworks have no Checkpoint, so a broken link shows as a lost task.
type site struct {
	t      testing.TB
	ctx    context.Context
	server transport.Transport
	nodes  sync.WaitGroup
	agents int
}

var unlogged = host.Observe(func(host.Observation) {})

func newSite(t testing.TB, server transport.Transport, opts ...host.Option) *site {
	s := &site{t: t, ctx: t.Context(), server: server}
	m, err := host.OpenMaster(s.ctx, server, master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}, append(opts, unlogged)...)
	require.NoError(t, err)
	s.nodes.Go(func() { _ = m.Run(s.ctx) })
	t.Cleanup(s.nodes.Wait)
	return s
}

const gigabit = 125_000_000 // bytes a second

// line returns the transport of a peer. It carries this many bytes a second in each direction.
func (s *site) line(principal string, speed int) transport.Transport {
	slow := func(conn net.Conn) stream.Stream {
		framed := stream.Framed(conn)
		send := framed.Send
		framed.Send = func(piece []byte) error {
			time.Sleep(time.Duration(len(piece)) * time.Second / time.Duration(speed))
			return send(piece)
		}
		return framed
	}
	return stream.New(func(context.Context, msg.Node) (stream.Stream, error) {
		here, there := net.Pipe()
		s.nodes.Go(func() { _ = s.server.(*stream.Transport).Serve(slow(there), principal) })
		return slow(here), nil
	})
}

func (s *site) addAgent(tr transport.Transport, cpus int, executor func(host.StartInfo) framework.Executor, opts ...host.Option) {
	s.agents++
	info := msg.AgentInfo{Hostname: fmt.Sprint("worker-", s.agents), Resources: resource.MustParse(fmt.Sprintf("cpus:%d;mem:100000", cpus))}
	s.nodes.Go(func() {
		_ = host.RunAgent(s.ctx, tr, agent.Config{Info: info}, host.Executors{"work": executor}, append(opts, unlogged)...)
	})
}

// returning makes an executor whose tasks take a time, and have a result of this size.
func returning(size int, after time.Duration) func(host.StartInfo) framework.Executor {
	result := make([]byte, size)
	return host.Func(func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
		select {
		case <-time.After(after):
		case <-ctx.Done():
		}
		return result, nil
	})
}

// taskSet is a scheduler that launches each of its tasks once, and stops when all have ended.
type taskSet struct {
	framework.NopScheduler
	info    msg.FrameworkInfo
	tasks   int
	input   []byte
	updated func(framework.Driver, msg.TaskStatus) // may be nil

	launched int
	ends     map[msg.TaskID]string
}

func (ts *taskSet) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	task := msg.TaskInfo{Data: ts.input, Resources: resource.MustParse("cpus:1;mem:32"), Executor: &msg.ExecutorInfo{ID: "work"}}
	for _, o := range offers {
		p := framework.Plan(d, o)
		for ; ts.launched < ts.tasks; ts.launched++ {
			if task.ID = msg.TaskID(fmt.Sprint(ts.launched)); !p.Launch(task) {
				break
			}
		}
		p.Answer()
	}
}

func (ts *taskSet) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	if ts.updated != nil {
		ts.updated(d, u)
	}
	if u.State.Terminal() && ts.ends[u.Task] == "" {
		ts.ends[u.Task] = fmt.Sprintf("%v, %d bytes. %s", u.State, len(u.Data), u.Message)
	}
	if len(ts.ends) == ts.tasks {
		d.Stop(false)
	}
}

// run runs the tasks until all have ended.
func (s *site) run(tr transport.Transport, ts *taskSet, opts ...host.Option) {
	s.t.Helper()
	time.Sleep(2 * time.Second) // the agents register, so that the tasks start together
	ctx, cancel := context.WithTimeout(s.ctx, 20*time.Minute)
	defer cancel()
	ts.info.Name, ts.info.Roles, ts.ends = "tasks", []role.Name{"web"}, map[msg.TaskID]string{}
	require.NoError(s.t, host.RunScheduler(ctx, tr, ts.info, ts, append(opts, unlogged)...))
	require.Equal(s.t, ts.tasks, len(ts.ends), "tasks that have ended")
}

// finish is like run. Each task must finish with a result of this size.
func (s *site) finish(tr transport.Transport, ts *taskSet, size int, opts ...host.Option) {
	s.t.Helper()
	s.run(tr, ts, opts...)
	for _, end := range ts.ends {
		require.Equal(s.t, fmt.Sprintf("TASK_FINISHED, %d bytes. ", size), end)
	}
}
