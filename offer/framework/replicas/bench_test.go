//go:build unix

package replicas_test

import (
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// BenchmarkStart measures the CPU time of the scheduler, the master and the agents, until all replicas run. Each has its own host.
func BenchmarkStart(b *testing.B) {
	for _, cfg := range []replicas.Config{web(100), web(1000), database(100), database(1000)} {
		b.Run(fmt.Sprint(cfg.Name, "/", cfg.Count), func(b *testing.B) {
			saves := 0
			cfg.Save = func([]byte) error { saves++; return nil }
			cfg.MaxPer = map[string]int{"hostname": 1, "rack": cfg.Count / 10}

			var used time.Duration
			for b.Loop() {
				used += timeToStart(b, cfg)
			}

			b.ReportMetric(0, "ns/op")
			b.ReportMetric(used.Seconds()*1000/float64(b.N), "cpu-ms/op")
			b.ReportMetric(float64(saves)/float64(b.N), "saves/op")
		})
	}
}

func timeToStart(b *testing.B, cfg replicas.Config) time.Duration {
	c := inproc.NewCluster(1)
	defer c.Close()

	c.AddMaster(master.Config{Allocator: offer.Config{Rules: v2}})
	executors := host.Executors{"": func(host.StartInfo) framework.Executor { return idleExecutor{} }}
	for i := range cfg.Count * 6 / 5 {
		info := msg.AgentInfo{Resources: resource.MustParse(agentSize), Attributes: must(resource.ParseAttributes(fmt.Sprint("rack:", i%10)))}
		c.AddAgent(msg.Node(fmt.Sprint("agent-", i)), info, executors)
	}
	c.Advance(5 * time.Second)
	runtime.GC()

	before := cpuTime()
	cfg.Now = c.Now
	service := must(replicas.New(cfg, nil))
	c.AddScheduler(service.Framework(), service)
	for seconds := 0; service.Status().Ready < cfg.Count; seconds++ {
		require.Less(b, seconds, 60)
		c.Advance(time.Second)
	}

	require.NoError(b, c.Err())
	return cpuTime() - before
}

type idleExecutor struct{ framework.NopExecutor }

func (idleExecutor) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	must(0, d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning}))
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // cannot fail
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
