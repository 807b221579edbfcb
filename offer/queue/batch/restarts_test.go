package batch_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// function submits a job whose task has an executor.
func (b *team) function(id queue.JobID) {
	job := queue.Job{ID: id, Role: "b", Needs: resource.MustParse(one)}
	require.NoError(b.c.t, b.Submit(job, msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "work"}}))
}

func TestAgentThatMissesANewMaster(t *testing.T) {
	long := func(queue.JobID) time.Duration { return 100 * time.Second }
	for name, want := range map[string]struct {
		cfg   batch.Config
		waits time.Duration // 0: the job does not start again
	}{
		"default":      {batch.Config{}, 30 * time.Second},
		"awaited":      {batch.Config{AwaitUnreachable: 45 * time.Second}, 45 * time.Second},
		"for each job": {batch.Config{AwaitUnreachableOf: long}, 100 * time.Second},
		"at most once": {batch.Config{AtMostOnce: true}, 0},
	} {
		for _, schedulerToo := range []bool{false, true} {
			c, info := newSite(t, offertest.WithAgents(2, one)), msg.FrameworkInfo{Checkpoint: true}
			b := c.team("b", want.cfg, info)
			b.function("x")
			c.Advance(2 * time.Second)
			first := c.Task("x")
			c.CrashAgent(first.Agent)
			if info.ID = first.Framework; schedulerToo {
				c.KillScheduler("b")
			}
			c.KillLeader()
			c.StartMaster()
			if schedulerToo {
				b = c.team("b", want.cfg, info)
				b.function("x")
			}
			back := c.Elapsed()
			c.Advance(2 * time.Minute)
			if want.waits == 0 {
				require.Len(t, c.starts["x"], 1, name)
			} else {
				require.Len(t, c.starts["x"], 2, name)
				require.InDelta(t, want.waits+3*time.Second, c.starts["x"][1]-back, float64(3*time.Second), name)
			}
			c.RestartAgent(first.Agent)
			c.Advance(45 * time.Second)
			require.Len(t, c.Tasks(), 1, "%s: a second run is killed", name)
			require.Empty(t, b.ended, name)
		}
	}
}

func TestResultThatOnlyItsAgentHas(t *testing.T) {
	for name, want := range map[string]struct {
		cfg             batch.Config
		away            time.Duration // the agent
		command, cancel bool
		end             string // its reason and its data; "": it runs again
	}{
		"the agent returns":  {away: 50 * time.Second, end: "result"},
		"it is awaited":      {cfg: batch.Config{AwaitUnreachable: time.Hour}, away: 3 * time.Minute, end: "result"},
		"it is lost":         {away: 2 * time.Minute},
		"at most once":       {cfg: batch.Config{AtMostOnce: true}, away: 2 * time.Minute, end: "RESULT_LOST"},
		"a cancelled job":    {cancel: true, away: 2 * time.Minute, end: "RESULT_LOST"},
		"a command has none": {command: true, away: 2 * time.Minute, end: "RECONCILIATION"},
	} {
		for _, checkpoint := range long.OrFirst(t, 1, []bool{false, true}) {
			c, info := newSite(t, offertest.WithAgents(2, one)), msg.FrameworkInfo{Checkpoint: checkpoint}
			start := func() *team {
				b := c.team("b", want.cfg, info)
				if want.command {
					b.submit(queue.Job{ID: "x"}, one, 0)
				} else {
					b.function("x")
				}
				c.Advance(2 * time.Second)
				return b
			}
			start()
			task := c.Task("x")
			c.KillScheduler("b")
			task.Send(msg.TaskStatus{State: msg.TaskFinished, Data: []byte("result")})
			c.Advance(time.Second)
			resume := c.Stall(task.Agent, c.Leader())
			info.ID = task.Framework
			b := start()
			heal := c.Partition(task.Agent, c.Leader())
			resume()
			if want.cancel {
				require.NoError(t, b.Cancel("x"))
			}
			c.Advance(want.away)
			heal()
			c.Advance(30 * time.Second)
			last := b.ended["x"]
			require.Equal(t, want.end, string(last.Reason)+string(last.Data), "%s, checkpoint %v", name, checkpoint)
			require.Equal(t, want.end != "", last.State == msg.TaskFinished, name)
			require.Equal(t, want.end == "", len(c.starts["x"]) == 2, name)
		}
	}
}

func TestJobsRunAgainAfterAReboot(t *testing.T) {
	c := newSite(t, offertest.WithAgents(1, two))
	b := c.team("b", batch.Config{}, msg.FrameworkInfo{Checkpoint: true})
	b.function("function")
	b.submit(queue.Job{ID: "command"}, one, 0)
	c.Advance(2 * time.Second)
	c.KillAgent("agent-1")
	c.RestartAgent("agent-1")
	c.Advance(15 * time.Second)
	require.Empty(t, b.ended)
	require.ElementsMatch(t, []string{"function", "command"}, c.running())
}

func TestJobThatItsAgentTurnsAwayBacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		var nodes sync.WaitGroup
		net, launches, ended := inproc.NewLive(inproc.Config{}), 0, 0
		work := host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) { time.Sleep(20 * time.Second); return nil, nil })
		cfg := agent.Config{Info: msg.AgentInfo{Hostname: "a", Resources: resource.MustParse(two)}, Bounds: agent.Bounds{Tasks: 1}}
		nodes.Go(func() { _ = host.RunMaster(ctx, net, master.Config{}) })
		synctest.Wait()
		nodes.Go(func() { _ = host.RunAgent(ctx, net, cfg, host.Executors{"work": work}) })
		jobs, err := batch.New(batch.Config{
			Now:    func() offer.Time { return offer.Time(time.Now().UnixNano()) },
			Launch: func(queue.JobID, *msg.TaskInfo, msg.Offer) { launches++ },
			Ended:  func(queue.JobID, msg.TaskStatus) { ended++ },
		})
		require.NoError(t, err)
		b := team{Scheduler: jobs, c: &site{t: t}}
		b.function("x")
		b.function("y")
		_ = host.RunScheduler(ctx, net, msg.FrameworkInfo{Name: "b", Roles: []role.Name{"b"}}, jobs)
		nodes.Wait()
		require.Equal(t, 2, ended)
		require.Less(t, launches, 15)
	})
}
