package batch_test

import (
	"cmp"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// connects tells when its session has begun.
type connects struct {
	*batch.Scheduler
	done chan struct{}
}

func (c connects) Registered(d framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	c.Scheduler.Registered(d, id, m)
	close(c.done)
}

func (f *farm) nextSession(info msg.FrameworkInfo) {
	second := connects{f.jobs, make(chan struct{})}
	f.run(host.OpenScheduler(f.Context(), f.net, framework.SchedulerConfig{Framework: info}, second, noLog))
	<-second.done
}

func TestCallInASecondSession(t *testing.T) {
	for name, c := range map[string]struct {
		newFramework bool
		input        string
		away, late   time.Duration // before and after the second session connects
		starts       int64
	}{
		"its task runs":        {starts: 1},
		"its task has ended":   {away: 5 * time.Minute, late: time.Minute, starts: 1},
		"it is other work":     {input: "1s", starts: 2},
		"it comes too late":    {late: 3 * time.Minute, starts: 2},
		"the framework is new": {newFramework: true, starts: 2},
	} {
		onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
			row := queue.Job{ID: "row-1", Role: "a"}
			first := f.call(f.Context(), row, "4m")
			time.Sleep(10 * time.Second)
			info := msg.FrameworkInfo{FailoverTimeout: time.Hour}
			if !c.newFramework {
				info.ID = f.info().ID
			}
			f.session.Close()
			require.ErrorIs(f, <-first, batch.ErrEnded)

			time.Sleep(c.away)
			f.nextSession(info)
			time.Sleep(c.late)
			require.NoError(f, <-f.call(f.Context(), row, cmp.Or(c.input, "4m")), name)
			require.Equal(f, c.starts, f.starts.Load(), name)
		})
	}
}

func TestOnlyTasksOfCallsWithoutAnIDAreKilledAtOnce(t *testing.T) {
	for _, once := range []bool{false, true} {
		cfg := batch.Config{AtMostOnce: once}
		onFarm(t, master.Config{}, cfg, func(f *farm) {
			lookalike := queue.Job{ID: "do-ABCDEFGHIJKLMNOPQRSTUVWXYZ%"}
			f.call(f.Context(), lookalike, "3m")
			f.do("a", "30m")
			time.Sleep(10 * time.Second)
			f.session.Close()
			f.startScheduler(cfg, f.info().ID)

			time.Sleep(time.Second)
			require.Equal(f, once, f.running.Load() == 2)
			require.NoError(f, <-f.call(f.Context(), lookalike, "3m"))
			require.EqualValues(f, 2, f.starts.Load())
			require.Zero(f, f.running.Load())
		})
	}
}

func TestOnlyCallsWithAnIDOrAKeyWaitForAMissingWorker(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		missing := f.addWorker("missing", nil)
		time.Sleep(10 * time.Second)
		id := f.info().ID
		f.master.Close()
		f.session.Close()
		missing.Close()
		f.startMaster()
		f.startScheduler(batch.Config{}, id)

		named := f.callWith(queue.Job{ID: "x", Priority: 1}, taskFor("echo", "0s"))
		keyed := f.callWith(queue.Job{Key: "k", Priority: 1}, taskFor("echo", "0s"))
		require.NoError(f, <-f.do("", "1s"))
		require.EqualValues(f, 1, f.starts.Load())
		require.Contains(f, f.jobs.Explain("x"), "looks for its running tasks")
		require.NoError(f, <-named)
		require.NoError(f, <-keyed)
	})
}

// An agent repeats a result whose acknowledgement was lost.
func TestCallNeverGetsTheResultOfAnEarlierCall(t *testing.T) {
	long.Only(t, "needs more ids than a scheduler remembers")
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		results := make(chan msg.TaskStatus, 2)
		f.session.Close()
		f.startScheduler(batch.Config{Ended: func(_ queue.JobID, last msg.TaskStatus) { results <- last }}, "restarted")
		time.Sleep(10 * time.Second)
		needs := resource.MustParse("cpus:100")
		for i := range 100_000 {
			id := queue.JobID(fmt.Sprint(i))
			require.NoError(f, f.jobs.Submit(queue.Job{ID: id, Role: "absent", Needs: needs}, msg.TaskInfo{}))
			require.NoError(f, f.jobs.Cancel(id))
		}

		require.NoError(f, <-f.call(f.Context(), queue.Job{ID: "x"}, "1s first"))
		second := f.call(f.Context(), queue.Job{ID: "x"}, "1s second")
		synctest.Wait()
		f.jobs.StatusUpdate(f.session.Driver(), <-results)
		require.NoError(f, <-second)
	})
}

func TestSecondSessionAdoptsTheTaskOfAnotherServer(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		require.NoError(f, <-f.do("a", "1s"))
		first, info, row := f.jobs, f.info(), queue.Job{ID: "row-1"}
		f.session.Close()

		f.startScheduler(batch.Config{}, info.ID)
		f.call(f.Context(), row, "1m")
		time.Sleep(10 * time.Second)
		f.session.Close()

		f.jobs = first
		f.nextSession(info)
		require.NoError(f, <-f.call(f.Context(), row, "1m"))
		require.EqualValues(f, 2, f.starts.Load())
	})
}

func TestAdoptedJobFreesTheExecutorThatWasMadeForIt(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{}, func(f *farm) {
		require.NoError(f, <-f.do("a", "1s"))
		odd := taskFor("echo", "1m")
		odd.Executor.Resources = resource.MustParse("cpus:15")
		f.callWith(queue.Job{ID: "x"}, odd)
		time.Sleep(10 * time.Second)
		f.session.Close()
		f.startScheduler(batch.Config{}, f.info().ID)
		require.NoError(f, <-f.callWith(queue.Job{ID: "x"}, odd))

		f.do("a", "1m")
		f.do("a", "1m")
		time.Sleep(10 * time.Second)
		require.EqualValues(f, 2, f.running.Load())
	})
}
