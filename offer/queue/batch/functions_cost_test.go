package batch_test

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

func TestManyFunctionsCostAboutAsMuchAsOne(t *testing.T) {
	long.Only(t, "makes thousands of calls")

	one, thirty, hundred := costWith(t, 1), costWith(t, 30), costWith(t, 100)
	t.Logf("1 function: %+v; 30: %+v; 100: %+v", one, thirty, hundred)

	assert.Less(t, thirty.wire, 2*one.wire)
	assert.Less(t, hundred.allocated, 3*one.allocated/2)
	assert.Less(t, hundred.memory, 3*one.memory/2)
}

// callCost is in bytes.
type callCost struct {
	wire      int64 // of the scheduler, for a call
	allocated int64 // by all nodes, for a call
	memory    int64 // of the master and the scheduler
}

type countedConn struct {
	net.Conn
	written *atomic.Int64
}

func (c countedConn) Write(b []byte) (int, error) {
	c.written.Add(int64(len(b)))
	return c.Conn.Write(b)
}

// pipesTo returns a transport that reaches a server, and counts the bytes in both directions.
func pipesTo(server *atomic.Pointer[stream.Transport], bytes *atomic.Int64) *stream.Transport {
	return stream.New(func(context.Context, msg.Node) (stream.Stream, error) {
		near, far := net.Pipe()
		go server.Load().Serve(stream.Framed(countedConn{far, bytes}), "")
		return stream.Framed(countedConn{near, bytes}), nil
	})
}

func heapBytes() (live, allocated int64) {
	synctest.Wait()
	runtime.GC()
	runtime.GC() // for pools

	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc), int64(stats.TotalAlloc)
}

func sleepForInput(_ context.Context, task msg.TaskInfo) ([]byte, error) {
	d, err := time.ParseDuration(string(task.Data))
	time.Sleep(d)
	return nil, err
}

// costWith lets 20 busy tenants call all functions of four equal workers.
func costWith(t *testing.T, functions int) (cost callCost) {
	name := func(i int) string { return fmt.Sprint("send-invoice-", i%functions) }
	executors := host.Executors{}
	for i := range functions {
		executors[name(i)] = host.Func(sleepForInput)
	}

	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // the links end
		var server atomic.Pointer[stream.Transport]
		var wire, calls atomic.Int64
		var running sync.WaitGroup

		server.Store(stream.New(nil))
		ctx, stopServer := context.WithCancel(t.Context())
		node, err := host.OpenMaster(ctx, server.Load(), master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}, noLog)
		require.NoError(t, err)
		running.Go(func() { _ = node.Run(ctx) })

		for i := range 4 {
			cfg := agent.Config{Info: msg.AgentInfo{Hostname: fmt.Sprint("w", i), Resources: resource.MustParse("cpus:8;mem:512")}}
			go host.RunAgent(t.Context(), pipesTo(&server, new(atomic.Int64)), cfg, executors, noLog)
		}

		jobs, _ := batch.New(batch.Config{})
		info := msg.FrameworkInfo{FailoverTimeout: time.Hour}
		running.Go(func() { _ = host.RunScheduler(ctx, pipesTo(&server, &wire), info, jobs, noLog) })

		for i := range 200 {
			j := queue.Job{Role: role.Name(fmt.Sprint("tenant-", i%20)), Needs: resource.MustParse("cpus:1;mem:64")}
			running.Go(func() {
				for ctx.Err() == nil {
					n := int(calls.Add(1))
					_, _ = jobs.Do(ctx, j, taskFor(msg.ExecutorID(name(n)), fmt.Sprint(500+n*37%1001, "ms")))
				}
			})
		}

		time.Sleep(40 * time.Second) // most executors start
		_, before := heapBytes()
		wire.Store(0)
		calls.Store(0)

		time.Sleep(10 * time.Second)
		withServer, after := heapBytes()
		cost.wire = wire.Load() / calls.Load()
		cost.allocated = (after - before) / calls.Load()

		node.Close()
		stopServer()
		running.Wait()
		server.Store(stream.New(nil))
		time.Sleep(5 * time.Second)

		withoutServer, _ := heapBytes()
		cost.memory = withServer - withoutServer
	})
	return cost
}
