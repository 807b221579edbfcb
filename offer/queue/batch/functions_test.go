package batch_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

func TestAwaitFunction(t *testing.T) {
	for patience, fails := range map[time.Duration]bool{10 * time.Second: true, 5 * time.Minute: false, -1: false} {
		onFarm(t, master.Config{}, batch.Config{AwaitFunction: patience}, func(f *farm) {
			call := f.callWith(queue.Job{}, taskFor("mail", "1s"))
			time.Sleep(20 * time.Second)
			require.Equal(f, fails, len(call) == 1)

			time.Sleep(3 * time.Minute)
			f.addWorker("mailer", host.Executors{"mail": host.Func(f.echo)})
			require.Equal(f, fails, <-call != nil)
		})
	}
}

// mailWarnings is a log that counts its lines about the function "mail".
type mailWarnings struct{ atomic.Int64 }

func (w *mailWarnings) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "function=mail") {
		w.Add(1)
	}
	return len(line), nil
}

func TestCallOfARemovedFunctionWaitsWithAWarning(t *testing.T) {
	for _, end := range []func(*host.AgentNode){func(n *host.AgentNode) { n.Stop() }, func(n *host.AgentNode) { n.Close() }} {
		onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
			var warnings mailWarnings
			log := host.WithLogger(slog.New(slog.NewTextHandler(&warnings, nil)))
			f.session.Close()
			f.jobs, _ = batch.New(batch.Config{})
			f.run(host.OpenScheduler(f.Context(), f.net, framework.SchedulerConfig{}, f.jobs, log))

			mailer := f.addWorker("mailer", host.Executors{"mail": host.Func(f.echo)})
			time.Sleep(10 * time.Second)
			end(mailer)

			call := f.callWith(queue.Job{}, taskFor("mail", "1s"))
			time.Sleep(20 * time.Second)
			require.Zero(f, warnings.Load(), "the worker may only restart")

			time.Sleep(3 * time.Minute)
			require.EqualValues(f, 3, warnings.Load())
			require.Empty(f, call)
		})
	}
}

// uncounted is a scheduler whose master does not say how many workers lack a function.
type uncounted struct{ *batch.Scheduler }

func (u uncounted) StandingChanged(d framework.Driver, s msg.Standing) {
	s.Lacking = nil
	u.Scheduler.StandingChanged(d, s)
}

// Workers restart with random functions while calls wait. A call on a worker without its function would fail.
func TestCallsFindTheirFunctionsInRandomRollouts(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 30, 2)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
				f.worker.Close()
				f.session.Close()
				f.jobs, _ = batch.New(batch.Config{MaxStarts: -1, AwaitFunction: -1, Launch: f.checkLaunch})
				scheduler := []framework.Scheduler{f.jobs, uncounted{f.jobs}}[seed%2]
				cfg := framework.SchedulerConfig{Framework: msg.FrameworkInfo{FailoverTimeout: time.Hour}}
				f.run(host.OpenScheduler(f.Context(), f.net, cfg, scheduler, noLog))

				f.rollOut(rand.New(rand.NewPCG(seed, 0)))
			})
		})
	}
}

func (f *farm) checkLaunch(id queue.JobID, task *msg.TaskInfo, on msg.Offer) {
	functions, _ := taskmeta.SplitAttributes(on.Attributes)
	assert.Contains(f, functions, string(task.Executor.ID))
	assert.False(f, strings.HasPrefix(string(id), "choosy") && on.Hostname == "w0")
	assert.False(f, slices.ContainsFunc(task.Labels, func(l resource.Label) bool { return l.Value == nil }))
}

func (f *farm) rollOut(random *rand.Rand) {
	var workers [2]*host.AgentNode
	disks := [2]agent.Store{agent.NewMemory(), agent.NewMemory()}
	deploy := func(i int, functions string) {
		if workers[i] != nil {
			workers[i].Close()
		}
		executors := host.Executors{}
		for _, name := range functions {
			executors[string(name)] = host.Func(f.echo)
		}

		cfg := agent.Config{BootID: "boot", Info: msg.AgentInfo{Hostname: fmt.Sprint("w", i), Resources: resource.MustParse("cpus:1;mem:64")}}
		node, err := host.OpenAgent(f.Context(), f.net, cfg, executors, noLog, host.WithCheckpoint(disks[i]))
		workers[i] = node
		f.run(node, err)
	}

	notOnFirst := []offer.ConstraintGroup{{Attributes: []offer.Constraint{{By: offer.ByHostname, Is: offer.NotEquals, Value: "w0"}}}}
	var calls []<-chan error
	for i := range 30 {
		j := queue.Job{Role: role.Name(fmt.Sprint("tenant-", random.IntN(2)))}
		if random.IntN(3) == 0 {
			j.ID, j.Constraints = queue.JobID(fmt.Sprint("choosy", i)), notOnFirst
		}
		calls = append(calls, f.callWith(j, taskFor(msg.ExecutorID("abc"[random.IntN(3)]), "5s")))

		if random.IntN(4) == 0 {
			deploy(random.IntN(2), []string{"abc", "abc", "ab", "c", ""}[random.IntN(5)])
		}
		if random.IntN(40) == 0 {
			f.restartMaster()
		}
		time.Sleep(time.Duration(random.IntN(3000)) * time.Millisecond)
	}

	deploy(1, "abc")
	for _, call := range calls {
		require.NoError(f, <-call)
	}
}

func TestNewWorkerPassesCallsThatItCannotRun(t *testing.T) {
	for _, isCounted := range []bool{true, false} {
		onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
			if !isCounted {
				f.session.Close()
				f.jobs, _ = batch.New(batch.Config{})
				f.run(host.OpenScheduler(f.Context(), f.net, framework.SchedulerConfig{}, uncounted{f.jobs}, noLog))
			}
			for range 20 {
				f.do("ann", "1h")
			}
			time.Sleep(10 * time.Second)

			f.addWorker("mailer", host.Executors{"mail": host.Func(f.echo)})
			ctx, cancel := context.WithTimeout(f.Context(), 5*time.Second)
			defer cancel()

			_, err := f.jobs.Do(ctx, queue.Job{Role: "ann", Needs: resource.MustParse("cpus:1;mem:32")}, taskFor("mail", "0s"))
			require.NoError(f, err)
			require.Equal(f, 4, f.waiting())
		})
	}
}

// keepBusy fills a new worker with calls of four minutes, which end two minutes apart. More of them wait.
func (f *farm) keepBusy(worker string, functions host.Executors) {
	f.addWorker(worker, functions)
	there := []offer.ConstraintGroup{{Attributes: []offer.Constraint{{By: offer.ByHostname, Is: offer.Equals, Value: worker}}}}

	for _, takes := range []string{"2m", "4m", "4m", "4m", "4m", "4m", "4m", "4m"} {
		f.callWith(queue.Job{Role: "ann", Constraints: there}, taskFor("echo", takes))
	}
	time.Sleep(30 * time.Second)
}

// waitForWholeWorker returns how long a call takes that needs both cpus of a worker.
func (f *farm) waitForWholeWorker(function msg.ExecutorID) time.Duration {
	began := time.Now()
	_, err := f.jobs.Do(f.Context(), queue.Job{Role: "bob", Needs: cpus(2)}, taskFor(function, "0s"))
	require.NoError(f, err)
	return time.Since(began)
}

func TestCallKeepsItsRoomWhenAnotherKindOfWorkerJoins(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		f.worker.Stop()
		f.keepBusy("busy", host.Executors{"echo": host.Func(f.echo)})

		// Room is kept by then.
		time.AfterFunc(5*time.Minute, func() { f.addWorker("mailer", host.Executors{"mail": host.Func(f.echo)}) })
		require.Less(f, f.waitForWholeWorker("echo"), 6*time.Minute)
	})
}

func TestEarlierMasterKeepsRoomOnAWorkerWithTheFunction(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		f.worker.Stop()
		f.keepBusy("a", host.Executors{"echo": host.Func(f.echo)})
		f.keepBusy("b", host.Executors{"echo": host.Func(f.echo), "mail": host.Func(f.echo)})

		f.jobs, _ = batch.New(batch.Config{})
		f.run(host.OpenScheduler(f.Context(), f.net, framework.SchedulerConfig{}, uncounted{f.jobs}, noLog))
		require.Less(f, f.waitForWholeWorker("mail"), 4*time.Minute)
	})
}

// Both large calls have one shape at first. The new worker can run only the second.
func TestLargeCallDoesNotWaitForTheFunctionOfAnother(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		f.worker.Stop()
		f.keepBusy("old", host.Executors{"echo": host.Func(f.echo), "mail": host.Func(f.echo)})
		go func() { _, _ = f.jobs.Do(f.Context(), queue.Job{Role: "bob", Needs: cpus(2)}, taskFor("mail", "0s")) }()
		time.Sleep(time.Second)

		time.AfterFunc(time.Second, func() { f.addWorker("new", host.Executors{"echo": host.Func(f.echo)}) })
		require.Less(f, f.waitForWholeWorker("echo"), 10*time.Second)
	})
}
