package service_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
)

// oddities makes texts and sizes that a link or a checkpoint may not carry.
type oddities struct {
	*rand.Rand
	large bool
}

func (o oddities) text() string {
	text := []string{"caf\xe9", "\x00", "\xed\xa0\x80", "é\u2028", "\uFFFD", `"<\`, "\xf0\x9f"}[o.IntN(7)]
	return strings.Repeat(text, []int{1, 1, 1, 900, 20_000}[o.IntN(5)])
}

func (o oddities) data() []byte {
	if o.large {
		return make([]byte, []int{1 << 20, 1<<20 + 1, 13 << 20}[o.IntN(3)])
	}
	return []byte(o.text())
}

func (o oddities) task(id int) msg.TaskInfo {
	t := funcTask(msg.TaskID(fmt.Sprint(id)))
	switch o.IntN(14) {
	case 0:
		t.ID += msg.TaskID(o.text())
	case 1:
		t.Labels = []resource.Label{{Key: o.text()}}
	case 2:
		t.Data = o.data()
	case 3:
		t.Discovery = msg.Opaque(o.text())
	case 4:
		t.Resources = resource.MustParse("cpus:1;gpus:0.5;ports:2", resource.ForeignNames())
	case 5, 6:
		t.Name = o.text()
	}
	return t
}

func (o oddities) status() (s msg.TaskStatus, repairable bool) {
	s = msg.TaskStatus{State: msg.TaskFailed, Message: o.text()}
	switch o.IntN(8) {
	case 0:
		s.Reason = msg.Reason(o.text())
	case 1:
		s.Labels = []resource.Label{{Key: "k", Value: new(o.text())}}
	case 2:
		s.Data = o.data()
	case 3:
		s.Networks = []msg.NetworkInfo{{Name: o.text()}}
	case 4:
		s.Limitation = resource.SumQuantities(resource.Quantity{Name: o.text(), Amount: 1})
	default:
		return s, true
	}
	return s, false
}

// oddFramework is a scheduler that runs odd tasks, one after the other. They end with odd statuses.
type oddFramework struct {
	framework.NopScheduler
	oddities
	t    *testing.T
	busy bool
	ends []string
}

const oddTasks = 12

func (s *oddFramework) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	var reply framework.Reply
	if !s.busy && len(s.ends) < oddTasks {
		s.busy, reply.Tasks = true, []msg.TaskInfo{s.task(len(s.ends))}
		// Each of these is refused, or crosses the link.
		_ = d.Kill("none", offer.AgentID(s.text()), msg.KillPolicy{})
		_ = d.Message(msg.ExecutorRef{Agent: offers[0].Agent, Executor: msg.ExecutorID(s.text())}, nil)
		_ = d.ReconcileOperations(msg.OperationRef{Operation: msg.OperationID(s.text())})
		_ = d.DeclineInverseOffers(msg.Filters{}, msg.OfferID(s.text()))
		_ = d.SetHint("web", &offer.Hint{Unit: resource.SumQuantities(resource.Quantity{Name: s.text(), Amount: 1}), Count: 1})
		_ = d.SetHint("web", nil)
	}
	_ = framework.Answer(d, reply, offers...)
}

func (s *oddFramework) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	if u.Task != "none" {
		s.busy, s.ends = false, append(s.ends, fmt.Sprint(u.State, len(u.Data)))
		_ = d.Revive()
	}
}

func (s *oddFramework) Disconnected(framework.Driver) { s.t.Error("a call has broken the link") }

type oddExecutor struct {
	framework.NopExecutor
	oddities
}

func (e oddExecutor) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	s, repairable := e.status()
	s.Task = t.ID
	if d.SendStatus(s) != nil && !repairable {
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished})
	}
}

// pipeListener connects HTTP within a bubble.
type pipeListener struct {
	ctx   context.Context
	conns chan net.Conn
}

func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }
func (l pipeListener) Close() error   { return nil }

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l pipeListener) client() transport.Transport {
	return httplink.New(httplink.Config{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		a, b := net.Pipe()
		select {
		case l.conns <- b:
			return a, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}})
}

// runOverHTTP runs s for some minutes, with an agent that has its checkpoint on disk.
func runOverHTTP(t *testing.T, s framework.Scheduler, executors host.Executors) {
	const leader = "127.0.0.1:1" // only a name
	store, err := dirstore.Open(t.TempDir())
	require.NoError(t, err)
	defer store.Close()
	var all sync.WaitGroup
	defer all.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	opts := []host.Option{host.Leader(leader), host.Observe(func(o host.Observation) {
		if lost, ok := o.What.(host.Lost); ok && ctx.Err() == nil {
			t.Errorf("%s lost a %T: %.200v", o.Node, lost.Body, lost.Err)
		}
	})}
	l, links := pipeListener{ctx, make(chan net.Conn)}, httplink.New(httplink.Config{})
	all.Go(func() { _ = http.Serve(l, links.Handler(nil)) })
	all.Go(func() { _ = host.RunMaster(ctx, links, master.Config{Node: leader}) })
	synctest.Wait()
	cfg := agent.Config{Info: msg.AgentInfo{Hostname: "a", Resources: resource.MustParse("cpus:1")}}
	all.Go(func() {
		_ = host.RunAgent(ctx, l.client(), cfg, executors, append(opts, host.WithCheckpoint(store))...)
	})
	while, stop := context.WithTimeout(ctx, 100*time.Second)
	defer stop()
	require.NoError(t, host.RunScheduler(while, l.client(), callerInfo, s, opts...))
}

// Whatever a framework sends, each task ends. It ends in the same way over a real link and in the harness.
func TestOddCallsAreRepairedOrRefused(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 20, 2)) {
		synctest.Test(t, func(t *testing.T) {
			odd := func(stream uint64) oddities { return oddities{rand.New(rand.NewPCG(seed, stream)), seed%4 == 3} }
			start := func(host.StartInfo) framework.Executor { return oddExecutor{oddities: odd(1)} }
			wire, harness := &oddFramework{t: t, oddities: odd(0)}, &oddFramework{t: t, oddities: odd(0)}
			runOverHTTP(t, wire, host.Executors{"f": start})
			time.Sleep(time.Minute) // for the ends of the connections
			c := offertest.New(t, offertest.WithAgents(1, "cpus:1"), offertest.WithExecutor("f", start))
			c.Scheduler(callerInfo, harness)
			c.Advance(30 * time.Second)
			require.Len(t, wire.ends, oddTasks, "seed %d", seed)
			require.Equal(t, wire.ends, harness.ends, "seed %d", seed)
		})
	}
}

func TestHarnessRefusesALaunchThatGrowsTooLarge(t *testing.T) {
	long.Only(t, "it encodes 16 MiB")
	c := offertest.New(t)
	size := resource.MustParse("cpus:0.1;mem:32;disk:1")
	group, at := msg.LaunchGroup{Executor: msg.ExecutorInfo{ID: "e", Resources: size, Data: make([]byte, 1<<20)}}, c.Snapshot().Agents[0].ID
	for i := range 13 {
		group.Tasks = append(group.Tasks, msg.TaskInfo{ID: msg.TaskID(fmt.Sprint(i)), Agent: at, Resources: size})
	}
	c.Scheduler(callerInfo, calling(msg.Operation{Do: group}))
	c.Advance(time.Second)
	c.CheckTask("0", msg.TaskError)
	c.CheckAllocated("caller", "web", "{}")
}
