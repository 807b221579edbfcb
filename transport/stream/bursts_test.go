package stream_test

import (
	"context"
	"runtime"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/stream"
)

// Tasks start together and end together, on lines of 1 Gbit/s. The test logs the peak memory of all nodes together.
func TestBurstsLoseNoTask(t *testing.T) {
	long.Only(t, "each burst has more than 64 MiB")
	times := long.OrMore(t, 10, 1)
	for _, b := range []struct{ agents, cpus, input, result int }{{times, 64, 0, 1 << 20}, {10 * times, 64, 0, 100 << 10}, {32, 2 * times, 1 << 20, 0}} {
		synctest.Test(t, func(t *testing.T) {
			s, start := newSite(t, stream.New(nil)), time.Now()
			s.nodes.Go(func() {
				peak := peakHeap(s.ctx)
				t.Logf("%+v: %v, at most %d MiB", b, time.Since(start).Round(time.Second), peak>>20)
			})
			for range b.agents {
				s.addAgent(s.line("", gigabit), b.cpus, returning(b.result, time.Second))
			}
			s.finish(s.line("", gigabit), &taskSet{tasks: b.agents * b.cpus, input: make([]byte, b.input)}, b.result)
		})
	}
}

// peakHeap returns the largest live heap that a garbage collection finds until ctx ends.
func peakHeap(ctx context.Context) (peak uint64) {
	runtime.GC()
	for heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		metrics.Read(heap)
		peak = max(peak, heap[0].Value.Uint64())
	}
	return peak
}

// The burst exceeds all bounds: the links are full, the master leaves results out, and the scheduler slows its link down.
func TestBurstOnShortQueues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, inproc.NewLive(inproc.Config{Queue: 4}), host.Backlog(1<<20))
		s.addAgent(s.server, 40, returning(20_000, time.Second))
		slow := &taskSet{tasks: 40, updated: func(framework.Driver, msg.TaskStatus) { time.Sleep(10 * time.Millisecond) }}
		s.finish(s.server, slow, 20_000, host.Inbound(4))
	})
}

// Four minutes of data wait on one line. Pings wait behind them, and the agent repeats its updates meanwhile.
func TestSlowLineStaysAndCarriesEachResultOnce(t *testing.T) {
	const tasks, size, slow = 12, 30_000, 2_000
	for name, x := range map[string]struct{ agent, scheduler, input, result int }{
		"results of an agent":     {slow, gigabit, 0, size},
		"results for a scheduler": {gigabit, slow, 0, size},
		"launches for an agent":   {slow, gigabit, size, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, start := newSite(t, stream.New(nil)), time.Now()
				s.addAgent(s.line("", x.agent), tasks, host.Func(func(_ context.Context, task msg.TaskInfo) ([]byte, error) {
					number, err := strconv.Atoi(string(task.ID))
					if x.result > 0 {
						time.Sleep(time.Duration(number+1) * 5 * time.Second) // so later results would wait behind repeats
					}
					return make([]byte, x.result), err
				}))
				s.finish(s.line("", x.scheduler), &taskSet{tasks: tasks, input: make([]byte, x.input)}, x.result)
				const once = tasks * size * 4 / 3 * time.Second / slow // in base64
				require.Less(t, time.Since(start), once*5/4)
			})
		})
	}
}

// A stream of messages that need no answer must not hide the agent from its master either.
func TestAgentBehindManyMessagesStaysRegistered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, sent := newSite(t, stream.New(nil)), 0
		s.addAgent(s.line("", 1000), 1, returning(0, 5*time.Minute))
		s.finish(s.line("", gigabit), &taskSet{tasks: 1, updated: func(d framework.Driver, u msg.TaskStatus) {
			for ; sent < 20; sent++ {
				require.NoError(t, d.Message(msg.ExecutorRef{Agent: u.Agent, Executor: u.Executor}, make([]byte, 10_000)))
			}
		}}, 0)
	})
}

// The master has no room for some results, and loses their agent before it can repeat them.
func TestTaskEndsAlthoughItsResultWasLeftOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, leftOut := inproc.NewLive(inproc.Config{Queue: 4}), 0
		network.Slow("far", host.DefaultMaster, 100*time.Millisecond)
		s, tasks := newSite(t, network, host.Backlog(100_000)), &taskSet{tasks: 10}
		s.addAgent(network, 10, returning(50_000, 5*time.Second))
		time.AfterFunc(12*time.Second, func() { network.Cut("worker-1", host.DefaultMaster) })
		s.run(network, tasks, host.As("far"))
		for _, end := range tasks.ends {
			if strings.HasPrefix(end, "TASK_LOST") {
				leftOut++
			}
		}
		require.Positive(t, leftOut)
	})
}

// Inputs or results fill the scheduler's line for minutes, and an offer lasts only one.
func TestJobsGoOnAlthoughOffersExpireOnASlowLine(t *testing.T) {
	const calls, size, slow = 16, 30_000, 2_000
	for _, x := range []struct{ agents, input, result int }{{1, 0, size}, {1, size, 0}, {8, size, 0}} {
		synctest.Test(t, func(t *testing.T) {
			var starts, dropped atomic.Int64
			s, start := newSite(t, stream.New(nil)), time.Now()
			for range x.agents {
				s.addAgent(s.server, 8/x.agents, host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) {
					time.Sleep(time.Duration(starts.Add(1)) * 5 * time.Second)
					return make([]byte, x.result), nil
				}))
			}
			jobs, err := batch.New(batch.Config{AtMostOnce: true, MemberEnded: func(_ queue.JobID, _ int, last msg.TaskStatus) {
				if last.Reason == msg.ReasonInvalidOffers {
					dropped.Add(1)
				}
			}})
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(s.ctx, 30*time.Minute)
			defer cancel()
			var all sync.WaitGroup
			for i := range calls {
				all.Go(func() {
					job := queue.Job{Role: role.Name(strconv.Itoa(i % 2)), Needs: resource.MustParse("cpus:1;mem:32")}
					result, err := jobs.Do(ctx, job, msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "work"}, Data: make([]byte, x.input)})
					assert.NoError(t, err, x)
					assert.Equal(t, x.result, len(result))
				})
			}
			time.Sleep(2 * time.Second)
			s.nodes.Go(func() { _ = host.RunScheduler(ctx, s.line("", slow), msg.FrameworkInfo{}, jobs, unlogged) })
			all.Wait()
			t.Logf("%+v: %v, %d launches dropped", x, time.Since(start), dropped.Load())
			assert.EqualValues(t, calls, starts.Load())
			assert.Positive(t, dropped.Load())
		})
	}
}

// Each large input needs two minutes on the scheduler's line, so it never arrives in time.
func TestInputsThatAreTooSlowBlockNoOtherJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, stream.New(nil))
		s.addAgent(s.server, 4, host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) { return nil, nil }))
		jobs, err := batch.New(batch.Config{})
		require.NoError(t, err)

		ctx, cancel := context.WithTimeout(s.ctx, 30*time.Minute)
		defer cancel()
		s.nodes.Go(func() { _ = host.RunScheduler(ctx, s.line("", 2_000), msg.FrameworkInfo{}, jobs, unlogged) })
		call := func(input int) error {
			task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "work"}, Data: make([]byte, input)}
			_, err := jobs.Do(ctx, queue.Job{Needs: resource.MustParse("cpus:1;mem:32")}, task)
			return err
		}

		for range 2 {
			s.nodes.Go(func() { _ = call(180_000) })
		}
		for range 40 {
			require.NoError(t, call(2_000))
		}
	})
}
