package steps_test

import (
	"fmt"
	"os"
	"runtime"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// BenchmarkSteps prints the CPU time of each input of a master, with 200 and with 2,000 agents. Run it with -benchtime 1x.
//
// A mean that grows much more than ten times points to a product of two sizes. So does one that grows at all, for an input that each agent
// or team sends.
func BenchmarkSteps(b *testing.B) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	for b.Loop() {
		small, large := measure(b, 200), measure(b, 2000)
		printRows(b, small, large)
	}
}

func measure(b *testing.B, agents int) table {
	s := newSite(b, agents, threadTime)
	for _, sc := range scenes {
		s.play(sc)
	}
	return s.rows
}

// threadTime leaves out the threads of the garbage collector, and other work on the machine.
func threadTime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now) // Linux always has this clock
	return time.Duration(now.Nano())
}

func printRows(b *testing.B, small, large table) {
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "scene\tinput\t200 agents: steps\tmean ms\tlongest ms\t2,000 agents: steps\tmean ms\tlongest ms")

	var longest time.Duration
	for _, name := range large.names {
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\n", name.scene, name.input, cellsOf(small.byName[name]), cellsOf(large.byName[name]))
		longest = max(longest, large.byName[name].longest)
	}

	require.NoError(b, out.Flush())
	b.ReportMetric(longest.Seconds(), "s/longest-step")
}

func cellsOf(r row) string {
	mean := r.sum / time.Duration(max(r.steps, 1))
	return fmt.Sprintf("%d\t%.3f\t%.1f", r.steps, 1000*mean.Seconds(), 1000*r.longest.Seconds())
}
