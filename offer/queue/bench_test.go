package queue_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// BenchmarkPlacements measures the whole life of jobs: they are submitted, start on agents that are just large enough
// for all of them, and end.
func BenchmarkPlacements(b *testing.B) {
	const agents, roles, jobs = 1000, 10, 32000
	q, err := queue.New(queue.Config{})
	require.NoError(b, err)
	for i := range agents {
		total := resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d", jobs/agents, 2048*jobs/agents))
		require.NoError(b, q.AddAgent(0, offer.AgentSpec{ID: offer.AgentID(fmt.Sprintf("agent-%04d", i)), Total: total}))
	}
	ids, names, needs := make([]queue.JobID, jobs), make([]role.Name, jobs), resource.MustParse("cpus:1;mem:2048")
	for i := range jobs {
		ids[i], names[i] = queue.JobID(fmt.Sprintf("job-%05d", i)), role.Name(fmt.Sprintf("role-%d", i%roles))
	}
	var out queue.Batch
	b.ReportAllocs()
	now := offer.Time(0)
	for b.Loop() {
		now++
		for i, id := range ids {
			if err := q.Submit(now, queue.Job{ID: id, Role: names[i], Needs: needs}); err != nil {
				b.Fatal(err)
			}
		}
		q.Poll(now, &out)
		if len(out.Start) != jobs {
			b.Fatalf("%d of %d jobs start", len(out.Start), jobs)
		}
		for _, s := range out.Start {
			if err := q.Finish(now, s.Job); err != nil {
				b.Fatal(err)
			}
		}
	}
	b.ReportMetric(float64(b.N)*jobs/b.Elapsed().Seconds(), "placements/s")
}

// BenchmarkOneEnds measures one event on a full cluster with many waiting jobs: a job ends, and the next one starts.
func BenchmarkOneEnds(b *testing.B) {
	q, err := queue.New(queue.Config{})
	require.NoError(b, err)
	for i := range 1000 {
		require.NoError(b, q.AddAgent(0, offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("a", i)), Total: resource.MustParse("cpus:32")}))
	}
	for i := range 100_000 + b.N {
		require.NoError(b, q.Submit(0, queue.Job{ID: queue.JobID(fmt.Sprint(i)), Role: "r", Needs: resource.MustParse("cpus:1")}))
	}
	var out queue.Batch
	q.Poll(0, &out)
	running := make([]queue.JobID, 0, len(out.Start))
	for _, s := range out.Start {
		running = append(running, s.Job)
	}
	b.ResetTimer()
	for i := range b.N {
		at := i * 7919 % len(running)
		if err := q.Finish(offer.Time(i), running[at]); err != nil {
			b.Fatal(err)
		}
		q.Poll(offer.Time(i), &out)
		running[at] = out.Start[0].Job
	}
}

// BenchmarkWaiting measures the memory of a million waiting jobs.
func BenchmarkWaiting(b *testing.B) {
	const jobs = 1_000_000
	for b.Loop() {
		before := heap()
		q, err := queue.New(queue.Config{})
		require.NoError(b, err)
		needs := resource.MustParse("cpus:1;mem:512")
		for i := range jobs {
			if err := q.Submit(0, queue.Job{ID: queue.JobID(fmt.Sprintf("job-%07d", i)), Role: role.Name(fmt.Sprint("r", i%100)), Needs: needs}); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64(heap()-before)/1e6, "MB")
		runtime.KeepAlive(q)
	}
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// BenchmarkManyBlockedJobs measures the Polls that find one job behind many that do not fit.
func BenchmarkManyBlockedJobs(b *testing.B) {
	for range b.N {
		b.StopTimer()
		r := manyBlockedJobs(b)
		b.StartTimer()
		r.Poll(r.now, &r.out)
		r.submit("fits", "a", "cpus:1;mem:1")
		r.Poll(r.now, &r.out)
	}
}

// BenchmarkTargets measures one event while roles with large jobs gain their shares of a full cluster. No job has an estimate.
func BenchmarkTargets(b *testing.B) {
	for _, size := range [][2]int{{1000, 200}, {1000, 2000}, {10_000, 200}} {
		b.Run(fmt.Sprintf("agents=%d,roles=%d", size[0], size[1]), func(b *testing.B) { benchmarkTargets(b, size[0], size[1]) })
	}
}

func benchmarkTargets(b *testing.B, agents, roles int) {
	r, random, cpus := newRig(b, queue.Config{}), rand.New(rand.NewPCG(1, 2)), 0
	for i := range agents {
		n := 8 << (i % 3)
		cpus += n
		require.NoError(b, r.AddAgent(0, offer.AgentSpec{ID: agentID(i), Total: scalars(n, n*4096+i, 0)}))
	}
	number := 0
	submit := func(j *queue.Job) {
		number++
		j.ID, j.Data = queue.JobID(fmt.Sprint(number)), j
		if err := r.Submit(r.now, *j); err != nil {
			b.Fatal(err)
		}
	}
	var running []queue.Start
	poll := func() {
		r.Poll(r.now, &r.out)
		running = append(running, r.out.Start...)
	}
	for _, sizes := range [][]int{{1, 2, 4}, {8}} {
		for i, n := range slices.Repeat(sizes, roles/4) {
			j := queue.Job{Role: role.Name(fmt.Sprint("r", i, "-", n)), Needs: scalars(n, n*1024+random.IntN(2048), 0)}
			for range 2 + 2*cpus/roles/n {
				submit(&j)
			}
		}
		poll()
	}
	var all, longest time.Duration
	for b.Loop() {
		began, at, last := cpuTime(), random.IntN(len(running)), len(running)-1
		r.now = r.now.Add(minutes(10) / time.Duration(len(running)))
		if err := r.Finish(r.now, running[at].Job); err != nil {
			b.Fatal(err)
		}
		submit(running[at].Data.(*queue.Job))
		running[at], running = running[last], running[:last]
		poll()
		took := cpuTime() - began
		all, longest = all+took, max(longest, took)
	}
	b.ReportMetric(float64(all)/float64(b.N), "ns/op")
	b.ReportMetric(longest.Seconds(), "longest-s")
}
