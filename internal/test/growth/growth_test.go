//go:build unix

package growth_test

import (
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// A workload prepares n operations, and returns the function that does them.
type workload struct {
	name    string
	n       int     // its smaller size
	mostKB  float64 // that one operation may allocate at ten times that size; at least one and a half times the measured amount
	prepare func(t testing.TB, n int) (work func())
}

var workloads = []workload{
	{"checks", 100, 100, checkEachTask},
	{"admit", 200, 5, admitBesideGuarantees},
	{"replacement", 100, 200, replaceAgents},

	// Each of these operations stores a whole record, or copies all resources of an agent.
	{"rollout", 50, 1700, rollOut},
	{"volumes", 50, 1200, createVolumes},
	{"ports", 100, 500, reservePorts},
}

// measure returns the cost of one of n operations.
func (w workload) measure(t testing.TB, n int) (cpu time.Duration, bytes float64) {
	work := w.prepare(t, n)
	runtime.GC()

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	began := cpuTime()
	work()
	cpu = cpuTime() - began
	runtime.ReadMemStats(&after)

	return cpu / time.Duration(n), float64(after.TotalAlloc-before.TotalAlloc) / float64(n)
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // cannot fail
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestLargeWorkloadsAllocateLittle(t *testing.T) {
	long.Only(t, "plays each workload at its large size")
	for _, w := range workloads {
		t.Run(w.name, func(t *testing.T) {
			_, bytes := w.measure(t, 10*w.n)
			require.Less(t, bytes/1000, w.mostKB, "KB for one operation")
		})
	}
}

func BenchmarkGrowth(b *testing.B) {
	for _, w := range workloads {
		for _, n := range []int{w.n, 10 * w.n} {
			b.Run(fmt.Sprint(w.name, "/", n), func(b *testing.B) {
				var used time.Duration
				for b.Loop() {
					cpu, _ := w.measure(b, n)
					used += cpu
				}

				b.ReportMetric(0, "ns/op")
				b.ReportMetric(used.Seconds()*1e6/float64(b.N), "cpu-µs/operation")
			})
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
