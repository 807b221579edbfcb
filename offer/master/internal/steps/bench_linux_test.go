package steps_test

import (
	"context"
	"fmt"
	"runtime"
	"runtime/pprof"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// BenchmarkSteps prints the CPU time of each input of a master, in a cluster and in one of a tenth of its size. Run it with -benchtime 1x.
//
// A mean that grows much more than ten times points to a product of two sizes. So does one that grows at all, for an input that each agent
// or team sends.
func BenchmarkSteps(b *testing.B) {
	b.Run("features", func(b *testing.B) { compareSizes(b, newSite, 2000, scenes) })
	b.Run("gpus", func(b *testing.B) { compareSizes(b, newGPUSite, 5000, gpuScenes) })
}

func compareSizes(b *testing.B, build func(testing.TB, int, func() time.Duration) *site, agents int, scenes []scene) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	for b.Loop() {
		small, large := build(b, agents/10, threadTime), build(b, agents, threadTime)
		fmt.Printf("\n%-62s%21d agents%21d agents\n", "steps, and their mean and longest time in ms", agents/10, agents)

		var longest time.Duration
		for _, sc := range scenes {
			printed := len(large.rows.names)
			small.play(sc)
			pprof.Do(b.Context(), pprof.Labels("scene", sc.name), func(context.Context) { large.play(sc) }) // for pprof's -tagfocus

			for _, name := range large.rows.names[printed:] {
				fmt.Printf("%-30s%-32s%s%s\n", name.scene, name.input, cellsOf(small.rows.byName[name]), cellsOf(large.rows.byName[name]))
				longest = max(longest, large.rows.byName[name].longest)
			}
		}
		b.ReportMetric(longest.Seconds(), "s/longest-step")
	}
}

// threadTime leaves out the threads of the garbage collector, and other work on the machine.
func threadTime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now) // Linux always has this clock
	return time.Duration(now.Nano())
}

func cellsOf(r row) string {
	mean := r.sum / time.Duration(max(r.steps, 1))
	return fmt.Sprintf("%8d%10.3f%10.1f", r.steps, 1000*mean.Seconds(), 1000*r.longest.Seconds())
}
