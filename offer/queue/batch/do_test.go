package batch_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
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
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

var noLog = host.WithLogger(slog.New(slog.DiscardHandler))

// farm is a live cluster whose workers sleep, and then return the data of their task.
type farm struct {
	*testing.T
	net     transport.Transport
	cfg     master.Config
	store   registry.Memory
	nodes   sync.WaitGroup
	master  *host.MasterNode
	worker  *host.AgentNode
	session *host.SchedulerNode
	jobs    *batch.Scheduler

	executor        msg.ExecutorInfo
	starts, running atomic.Int64
	changes         atomic.Int64 // of the framework
}

func onFarm(t *testing.T, cfg master.Config, jobs batch.Config, test func(*farm)) {
	synctest.Test(t, func(t *testing.T) {
		cfg.Allocator.Rules = offer.DefaultRules(offer.V2)
		f := &farm{T: t, net: inproc.NewLive(inproc.Config{}), cfg: cfg, executor: msg.ExecutorInfo{ID: "echo"}}
		t.Cleanup(f.nodes.Wait)
		f.startMaster()
		f.startWorker()
		f.startScheduler(jobs, "")
		test(f)
	})
}

func (f *farm) run(node interface{ Run(context.Context) error }, err error) {
	require.NoError(f, err)
	f.nodes.Go(func() { _ = node.Run(f.Context()) })
}

func (f *farm) startMaster() {
	n, err := host.OpenMaster(f.Context(), f.net, f.cfg, noLog, host.WithStore(&f.store), host.OnMasterEvent(func(_ offer.Time, e master.Event) {
		if _, ok := e.(master.FrameworkUpdated); ok {
			f.changes.Add(1)
		}
	}))
	f.master = n
	f.run(n, err)
}

func (f *farm) restartMaster() {
	f.master.Close()
	f.startMaster()
}

func (f *farm) startWorker() {
	cfg := agent.Config{Info: msg.AgentInfo{Hostname: "worker", Resources: resource.MustParse("cpus:16;mem:4096")}}
	n, err := host.OpenAgent(f.Context(), f.net, cfg, host.Executors{"echo": host.Func(f.echo)}, noLog)
	f.worker = n
	f.run(n, err)
}

func (f *farm) startScheduler(cfg batch.Config, id offer.FrameworkID) {
	jobs, err := batch.New(cfg)
	require.NoError(f, err)
	info := msg.FrameworkInfo{ID: id, Roles: []role.Name{"own"}, FailoverTimeout: time.Hour}
	n, err := host.OpenScheduler(f.Context(), f.net, framework.SchedulerConfig{Framework: info}, jobs, noLog)
	f.session, f.jobs = n, jobs
	f.run(n, err)
}

func (f *farm) echo(ctx context.Context, task msg.TaskInfo) ([]byte, error) {
	f.starts.Add(1)
	f.running.Add(1)
	defer f.running.Add(-1)
	d, err := time.ParseDuration(strings.Fields(string(task.Data))[0])
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return task.Data, err
}

// call begins a call of Do, and checks its result. data begins with the time that the job takes.
func (f *farm) call(ctx context.Context, j queue.Job, data string) <-chan error {
	ended, jobs := make(chan error, 1), f.jobs
	j.Needs = resource.MustParse("cpus:1;mem:32")
	go func() {
		ctx, cancel := context.WithTimeout(ctx, time.Hour)
		defer cancel()
		result, err := jobs.Do(ctx, j, msg.TaskInfo{Data: []byte(data), Executor: &f.executor})
		if err == nil && string(result) != data {
			err = fmt.Errorf("the call for %q got %q", data, result)
		}
		ended <- err
	}()
	return ended
}

func (f *farm) do(r role.Name, data string) <-chan error {
	return f.call(f.Context(), queue.Job{Role: r}, data)
}

// info returns the framework as the master knows it.
func (f *farm) info() (info msg.FrameworkInfo) {
	require.NoError(f, f.master.Do(f.Context(), func(m *master.Machine) { info = m.Snapshot().Frameworks[0].Info }))
	return info
}

func refuseBadRoles(r master.Request) error {
	if strings.HasPrefix(string(r.Role), "bad") {
		return errors.New("it has not paid")
	}
	return nil
}

func TestDoReturnsResultsAndFailures(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		require.NoError(f, <-f.do("", "1s"))
		var failure *batch.JobError
		require.ErrorAs(f, <-f.do("own", "soon"), &failure)
		require.Equal(f, msg.TaskFailed, failure.Last.State)
		require.ErrorContains(f, failure, "invalid duration")
		require.ErrorAs(f, <-f.do("own", strings.Repeat("x", 1<<20+1)), &failure)
		require.Equal(f, msg.TaskError, failure.Last.State)
		require.ErrorIs(f, <-f.call(f.Context(), queue.Job{Count: 2}, "1s"), queue.ErrJob)
		require.ErrorIs(f, <-f.call(f.Context(), queue.Job{Role: "held", Hold: true}, "1s"), queue.ErrJob)
		require.ErrorIs(f, <-f.do("a b", "1s"), batch.ErrRole)

		time.Sleep(59 * time.Second)
		require.Equal(f, []role.Name{"own", "*"}, f.info().Roles)
		time.Sleep(7 * time.Second)
		require.Equal(f, []role.Name{"own"}, f.info().Roles)
	})
}

func TestTenantsShareAnExecutorWithResources(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		f.executor.Resources = resource.MustParse("cpus:1;mem:32")
		for _, r := range []role.Name{"a", "b", "a"} {
			require.NoError(f, <-f.do(r, "1s"))
		}
	})
}

func TestDoIsCancelled(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		j, began := queue.Job{ID: "x"}, time.Now()
		ctx, cancel := context.WithTimeout(f.Context(), 10*time.Second)
		defer cancel()
		first := f.call(ctx, j, "30m")
		time.Sleep(5 * time.Second)
		require.ErrorIs(f, <-f.call(ctx, j, "1s"), queue.ErrJobExists)
		f.master.Close() // so the kill must wait
		require.Equal(f, context.DeadlineExceeded, <-first)
		require.Equal(f, 10*time.Second, time.Since(began))
		retry := f.call(f.Context(), j, "1s")
		synctest.Wait()
		f.startMaster()
		require.NoError(f, <-retry)
		require.Less(f, time.Since(began), 2*time.Minute)
		require.Zero(f, f.running.Load())

		j.Hosts = []offer.AgentID{"nowhere"}
		waiting := f.call(f.Context(), j, "1s")
		synctest.Wait()
		require.NoError(f, f.jobs.Cancel("x"))
		require.ErrorAs(f, <-waiting, new(*batch.JobError))
	})
}

func TestDoReturnsWhenTheSchedulerEnds(t *testing.T) {
	for _, end := range []func(*farm){
		func(f *farm) { f.session.Close() },
		func(f *farm) { f.session.Driver().Stop(true) },
		func(f *farm) { _ = f.master.Operate(f.Context(), "", msg.TeardownFramework{Framework: f.info().ID}) },
	} {
		onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
			call := f.do("a", "30m")
			time.Sleep(5 * time.Second)
			end(f)
			require.ErrorIs(f, <-call, batch.ErrEnded)
			require.ErrorIs(f, <-f.do("a", "1s"), batch.ErrEnded)
		})
	}
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		f.jobs, _ = batch.New(batch.Config{})
		call := f.do("a", "1s")
		synctest.Wait()
		require.Error(f, host.RunScheduler(f.Context(), f.net, msg.FrameworkInfo{User: "\xff"}, f.jobs))
		require.ErrorIs(f, <-call, framework.ErrConfig)
	})
}

func TestOnlyACallWithItsOwnIDAdoptsATask(t *testing.T) {
	for _, away := range []time.Duration{0, time.Minute} { // the tasks still run, or have ended
		onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
			f.session.Close()
			f.startScheduler(batch.Config{}, "chosen-by-the-program")
			named := queue.Job{ID: "row-1", Role: "a"}
			f.do("a", "30s of the first process")
			synctest.Wait()
			f.call(f.Context(), named, "30s named")
			time.Sleep(10 * time.Second)
			f.session.Driver().Stop(true)
			time.Sleep(away)
			f.startScheduler(batch.Config{}, "chosen-by-the-program")
			time.Sleep(away)
			require.NoError(f, <-f.do("a", "1s of the second process"))
			require.NoError(f, <-f.call(f.Context(), named, "30s named"))
			require.EqualValues(f, 3, f.starts.Load())
		})
	}
}

func TestDoRepeatsALostJobUnlessAtMostOnce(t *testing.T) {
	for _, once := range []bool{false, true} {
		onFarm(t, master.Config{}, batch.Config{AtMostOnce: once}, func(f *farm) {
			call := f.do("a", "30s")
			time.Sleep(10 * time.Second)
			f.worker.Close()
			f.startWorker()
			if once {
				require.ErrorAs(f, <-call, new(*batch.JobError))
				require.EqualValues(f, 1, f.starts.Load())
			} else {
				require.NoError(f, <-call)
				require.EqualValues(f, 2, f.starts.Load())
			}
		})
	}
}

func TestWorkerStopsInOrder(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{AtMostOnce: true}, func(f *farm) {
		first, stopped := f.do("a", "10s"), make(chan error)
		time.Sleep(5 * time.Second)
		go func() { stopped <- f.worker.StopInOrder(f.Context()) }()
		synctest.Wait()
		second := f.do("a", "30m")
		require.NoError(f, <-stopped)
		require.NoError(f, <-first)
		require.EqualValues(f, 1, f.starts.Load())

		f.startWorker()
		time.Sleep(5 * time.Second)
		ctx, cancel := context.WithTimeout(f.Context(), time.Second)
		defer cancel()
		require.ErrorIs(f, f.worker.StopInOrder(ctx), context.DeadlineExceeded)
		require.ErrorAs(f, <-second, new(*batch.JobError))
	})
}

func TestOnlyTheCallsOfARefusedRoleFail(t *testing.T) {
	for setting, cfg := range map[string]master.Config{
		"Config.Authorize":   {Authorize: refuseBadRoles},
		"Bounds.Names":       {Bounds: master.Bounds{Names: role.Bounds{Depth: 1}}},
		"Bounds.Names.Roles": {Bounds: master.Bounds{Names: role.Bounds{Roles: 4}}},
		"Bounds.Roles":       {Bounds: master.Bounds{Roles: 4}},
	} {
		onFarm(t, cfg, batch.Config{}, func(f *farm) {
			var calls []<-chan error
			for _, r := range []role.Name{"a", "b", "c", "bad/1", "bad/2"} {
				calls = append(calls, f.do(r, "30s"))
				synctest.Wait()
			}
			for _, call := range calls[3:] {
				err := <-call
				require.ErrorIs(f, err, batch.ErrRole)
				require.ErrorContains(f, err, setting)
			}
			time.Sleep(5 * time.Second)
			f.restartMaster()
			for _, call := range calls[:3] {
				require.NoError(f, <-call, setting)
			}
			require.NoError(f, <-f.do("d", "1s"), "%s: an idle role gives up its place", setting)
		})
	}
}

func TestRoleIsRefusedAfterItWasAccepted(t *testing.T) {
	for _, failover := range []bool{false, true} {
		var strict atomic.Bool
		cfg := master.Config{Authorize: func(r master.Request) error {
			if !strict.Load() {
				return nil
			}
			return refuseBadRoles(r)
		}}
		onFarm(t, cfg, batch.Config{}, func(f *farm) {
			good, bad := f.do("a", "1m"), f.do("bad", "1m")
			time.Sleep(5 * time.Second)
			strict.Store(true)
			if failover {
				f.restartMaster()
			}
			require.NoError(f, <-f.do("b", "1s"))
			require.ErrorIs(f, <-bad, batch.ErrRole)
			require.NoError(f, <-good)
		})
	}
}

func TestTenantsComeAndGo(t *testing.T) {
	tenants, callers := int64(long.Or(t, 10_000, 100)), long.Or(t, 50, 20)
	cfg := master.Config{Bounds: master.Bounds{Names: role.Bounds{Roles: long.Or(t, role.DefaultMaxRoles, 24)}}}
	onFarm(t, cfg, batch.Config{}, func(f *farm) {
		var next atomic.Int64
		var all sync.WaitGroup
		for range callers {
			all.Go(func() {
				for n := next.Add(1); n <= tenants; n = next.Add(1) {
					assert.NoError(f, <-f.do(role.Name(fmt.Sprint("tenant-", n)), fmt.Sprint("1ms for ", n)))
				}
			})
		}
		all.Wait()
		time.Sleep(66 * time.Second)
		require.Equal(f, []role.Name{"own"}, f.info().Roles)
		f.Logf("%d tenants took %d changes", tenants, f.changes.Load())
		require.Less(f, f.changes.Load(), tenants/4)
	})
}

// Each call ends with its own result, or with an error that it has earned. In the end no role and no task is left.
func TestDoInRandomStories(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 100, 1)) {
		r, places := rand.New(rand.NewPCG(seed, 0)), 3+int(seed%3)*8
		onFarm(t, master.Config{Authorize: refuseBadRoles, Bounds: master.Bounds{Names: role.Bounds{Roles: places}}}, batch.Config{}, func(f *farm) {
			var all sync.WaitGroup
			for i := range 40 {
				tenant := role.Name(fmt.Sprint([]string{"a", "b", "c", "bad"}[r.IntN(4)], r.IntN(4)))
				patience := []time.Duration{time.Millisecond, 3 * time.Second, time.Hour, time.Hour}[r.IntN(4)]
				ctx, cancel := context.WithTimeout(f.Context(), patience)
				call := f.call(ctx, queue.Job{Role: tenant}, fmt.Sprint(r.IntN(10), "s call ", i))
				all.Go(func() {
					defer cancel()
					switch err := <-call; {
					case errors.Is(err, context.DeadlineExceeded) && patience < time.Hour:
					case errors.Is(err, queue.ErrTooMany) && places <= 16:
					case strings.HasPrefix(string(tenant), "bad"):
						assert.ErrorIs(f, err, batch.ErrRole, "seed %d", seed)
					default:
						assert.NoError(f, err, "seed %d", seed)
					}
				})
				time.Sleep([]time.Duration{0, 0, 20 * time.Millisecond, time.Second, 20 * time.Second}[r.IntN(5)])
				switch r.IntN(15) {
				case 0:
					f.restartMaster()
				case 1:
					f.worker.Close()
					f.startWorker()
				}
			}
			all.Wait()
			time.Sleep(15 * time.Minute)
			require.Equal(f, []role.Name{"own"}, f.info().Roles, "seed %d", seed)
			require.Zero(f, f.running.Load())
		})
	}
}

func TestTenantsShareByTheirWeights(t *testing.T) {
	onFarm(t, master.Config{Weights: []role.Weight{{Role: "gold", Weight: 3}}}, batch.Config{}, func(f *farm) {
		calls := map[role.Name][]<-chan error{}
		for i := range 120 {
			r := []role.Name{"gold", "basic"}[i%2]
			calls[r] = append(calls[r], f.do(r, "1m"))
		}
		ended := func(r role.Name) (n int) {
			for _, call := range calls[r] {
				n += len(call)
			}
			return n
		}
		time.Sleep(90 * time.Second) // the first tenant may get all idle room
		gold, basic := ended("gold"), ended("basic")
		time.Sleep(2 * time.Minute)
		require.Equal(f, []int{24, 8}, []int{ended("gold") - gold, ended("basic") - basic})
	})
}

// The task finishes while its scheduler is away, and its worker crashes before it can repeat the result.
func TestDoWithALostResult(t *testing.T) {
	for _, once := range []bool{false, true} {
		cfg, j := batch.Config{AtMostOnce: once}, queue.Job{ID: "x", Role: "own"}
		onFarm(t, master.Config{}, cfg, func(f *farm) {
			f.call(f.Context(), j, "10s")
			time.Sleep(5 * time.Second)
			f.session.Close()
			time.Sleep(10 * time.Second)
			f.net.(*inproc.Network).Slow("worker", host.DefaultMaster, 5*time.Second)
			f.startScheduler(cfg, f.info().ID)
			call := f.call(f.Context(), j, "10s")
			time.Sleep(time.Second)
			f.worker.Close()
			f.startWorker()
			if once {
				var failure *batch.JobError
				require.ErrorAs(f, <-call, &failure)
				require.Equal(f, msg.TaskFinished, failure.Last.State)
				require.Equal(f, batch.ReasonResultLost, failure.Last.Reason)
				require.EqualValues(f, 1, f.starts.Load())
			} else {
				require.NoError(f, <-call)
				require.EqualValues(f, 2, f.starts.Load())
			}
		})
	}
}

func TestOnlyANewSessionUndoesTheEnd(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		f.session.Close()
		f.jobs.Reregistered(f.session.Driver(), msg.MasterInfo{}) // Close does not wait for a callback that has begun
		require.ErrorIs(f, <-f.do("a", "1s"), batch.ErrEnded)
		f.run(host.OpenScheduler(f.Context(), f.net, framework.SchedulerConfig{}, f.jobs, noLog))
		time.Sleep(time.Minute) // if the master does not lead yet, the session tries again after a random time
		require.NoError(f, <-f.do("a", "1s"))
	})
}

// timerCount counts the timers that have not fired.
type timerCount struct {
	framework.HostDriver
	atomic.Int64
}

func (d *timerCount) After(wait time.Duration, f func()) {
	d.Add(1)
	d.HostDriver.After(wait, func() { d.Add(-1); f() })
}

func TestCallsLeaveNoTimersBehind(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		time.Sleep(time.Minute)
		timers := &timerCount{HostDriver: f.session.Driver().(framework.HostDriver)}
		f.jobs.Reregistered(timers, msg.MasterInfo{})
		for range 20 {
			require.NoError(f, <-f.do("a", "1s"))
		}
		require.Less(f, timers.Load(), int64(5))
	})
}
