package simulate

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/transport/inproc"
)

// longRun returns a plan whose memory use must not grow: tasks and reservations are small and short. The plan avoids everything
// that masters remember for weeks, such as removed frameworks and agents that are lost or gone.
func longRun(d time.Duration) Plan {
	kinds := slices.DeleteFunc(inproc.Kinds(), func(k inproc.Kind) bool { return k == inproc.Destroy })
	p := NewPlan(Config{Seed: 9, Duration: d, Work: int(d / (4 * time.Second)), Faults: int(d / (2 * time.Minute)), Kinds: kinds})
	for i := range p.Frameworks {
		p.Frameworks[i].Failover = 100 * time.Hour
	}
	p.Work = slices.DeleteFunc(p.Work, func(w Work) bool {
		return slices.Contains([]Task{Teardown, Update, Gone, DrainGone, StopAgent, Maintain}, w.Do)
	})
	for i, w := range p.Work {
		switch w.Do {
		case Launch, Use:
			p.Work[i].Size, p.Work[i].For = "cpus:0.1;mem:32", 20*time.Second
		case Reserve, OwnReserve:
			p.Work[i].Size = "cpus:0.1;mem:32"
		case Quota:
			p.Work[i].Size = "cpus:100;mem:100000"
		case Drain:
			p.Work[i].For = time.Minute
		}
	}
	return p
}

// sampled runs a long run and samples its live heap, in MiB. It calls leak at each sample.
func sampled(t *testing.T, long time.Duration, leak func(*world)) (heap []float64, r Report) {
	const every = 20 * time.Minute
	o := Options{CheckEvery: 500, sabotage: func(w *world) {
		var sample func()
		sample = func() {
			leak(w)
			if heap = append(heap, live()); w.elapsed() < long-every {
				w.c.After(every, sample)
			}
		}
		w.c.After(every, sample)
	}}
	r = longRun(long).Run(t.Context(), o)
	require.Nil(t, r.Violation)
	return heap, r
}

// growth compares the smallest of the last third of the samples with the smallest of the middle third. In the first third the
// bounded histories of the machines fill up.
func growth(heap []float64) (before, after float64) {
	third := len(heap) / 3
	return slices.Min(heap[third : 2*third]), slices.Min(heap[2*third:])
}

// swing is how many MiB the heap may differ without a leak. The agents' histories of ended tasks have a bound, but restarts empty
// them, so they are never full for long.
const swing = 0.5

// The live heap of a whole cluster and its observers does not grow with time, once the histories of the machines are full. The run
// has 12 hours, with a sample every 20 minutes after a garbage collection.
//
// docs/design.md §4
func TestLiveHeapDoesNotGrow(t *testing.T) {
	long.Only(t, "runs a cluster for 12 hours")
	heap, r := sampled(t, 12*time.Hour, func(*world) {})
	require.Greater(t, r.Finished, 6000)
	require.NotZero(t, r.Operations.Ended)
	before, after := growth(heap)
	t.Logf("%d tasks, %d operations; live heap in MiB: %.2f, then %.2f", r.Launched, r.Operations.Begun, before, after)
	require.Less(t, after, before+swing, "%v", heap)
}

// The test notices a leak of 768 KiB per hour.
//
// docs/design.md §4
func TestLiveHeapBroken(t *testing.T) {
	long.Only(t, "runs a cluster for 8 hours")
	var leaked [][]byte
	heap, _ := sampled(t, 8*time.Hour, func(*world) { leaked = append(leaked, make([]byte, 256<<10)) })
	before, after := growth(heap)
	require.Greater(t, after, before+swing, "%v", heap)
	require.NotEmpty(t, leaked)
}

// live returns the live heap in MiB.
func live() float64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc) / (1 << 20)
}
