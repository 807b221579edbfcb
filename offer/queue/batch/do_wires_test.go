package batch_test

import (
	"context"
	"fmt"
	"net"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/stream"
)

// emptyJobs runs a master, four workers with 16 cpus each, and a scheduler. It returns a function that runs an empty job.
func emptyJobs(t testing.TB, m *host.MasterNode, workers, scheduler transport.Transport) func(role.Name) error {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	var nodes sync.WaitGroup
	t.Cleanup(func() { cancel(); nodes.Wait() })
	nodes.Go(func() { _ = m.Run(ctx) })
	_, err := m.Ask(ctx, "", msg.GetMaster{})
	require.NoError(t, err)
	for i := range 4 {
		cfg := agent.Config{Info: msg.AgentInfo{Hostname: fmt.Sprint("worker-", i), Resources: resource.MustParse("cpus:16;mem:4096")},
			Timeouts: agent.Timeouts{RegistrationBackoff: 10 * time.Millisecond}}
		nodes.Go(func() { _ = host.RunAgent(ctx, workers, cfg, host.Executors{"shout": host.Func(shout)}) })
	}
	jobs, err := batch.New(batch.Config{})
	require.NoError(t, err)
	nodes.Go(func() {
		_ = host.RunScheduler(ctx, scheduler, msg.FrameworkInfo{Name: "jobs", User: "ann", FailoverTimeout: time.Hour}, jobs)
	})
	needs := resource.MustParse("cpus:1;mem:32")
	return func(r role.Name) error {
		_, err := jobs.Do(ctx, queue.Job{Role: r, Needs: needs}, msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "shout"}})
		return err
	}
}

// The HTTP API does not say which role it refuses.
func TestDoOverHTTP(t *testing.T) {
	var m *host.MasterNode
	network := inproc.NewLive(inproc.Config{})
	api := mesosv1.Wrap(network, mesosv1.Options{Hand: func(e msg.Envelope, answered func(error)) { m.Hand(e, answered) }})
	m, err := host.OpenMaster(t.Context(), api, master.Config{Authorize: refuseBadRoles, Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}, noLog)
	require.NoError(t, err)
	server := httptest.NewServer(api)
	t.Cleanup(server.Close)
	do := emptyJobs(t, m, network, &mesosv1.Client{URL: server.URL})
	var all sync.WaitGroup
	for _, r := range []role.Name{"a", "b", "c"} {
		all.Go(func() { assert.NoError(t, do(r)) })
		all.Go(func() { assert.ErrorContains(t, do("bad-"+r), "it has not paid") })
	}
	all.Wait()
}

// BenchmarkDo runs empty jobs over TCP. With one caller, ns/op is the time of one job.
func BenchmarkDo(b *testing.B) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(b, err)
	b.Cleanup(func() { listener.Close() })
	server, client := stream.New(nil), stream.New(func(ctx context.Context, _ msg.Node) (stream.Stream, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
		return stream.Framed(conn), err
	})
	m, err := host.OpenMaster(b.Context(), server, master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}})
	require.NoError(b, err)
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go server.Serve(stream.Framed(conn), "")
		}
	}()
	do := emptyJobs(b, m, client, client)
	for _, c := range []struct{ callers, tenants int }{{1, 1}, {8, 1}, {256, 1}, {256, 100}} {
		b.Run(fmt.Sprintf("callers=%d,tenants=%d", c.callers, c.tenants), func(b *testing.B) {
			var begun atomic.Int64
			var all sync.WaitGroup
			for i := range c.callers {
				all.Go(func() {
					for begun.Add(1) <= int64(b.N) {
						assert.NoError(b, do(role.Name(fmt.Sprint("tenant-", i%c.tenants))))
					}
				})
			}
			all.Wait()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "jobs/s")
		})
	}
}
