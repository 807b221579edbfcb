package batch_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

var cannotStart = msg.TaskStatus{State: msg.TaskFailed, Reason: msg.ReasonContainerLaunchFailed}

// Only with Config.Returned does a job that could not start try the other agents, each once. A gang does so only if no member has started.
func TestReturned(t *testing.T) {
	for _, c := range []struct {
		members, broken   int
		option            bool
		returns, launches int
		want              msg.TaskState
	}{
		{1, 3, false, 0, 1, msg.TaskFailed},
		{1, 3, true, 3, 4, msg.TaskFinished},
		{2, 2, true, 1, 4, msg.TaskFinished},
		{2, 1, true, 0, 2, msg.TaskFailed},
	} {
		on := map[msg.Node]int{}
		site := &site{t: t}
		site.Cluster = offertest.New(t, offertest.WithAgents(4, one), offertest.WithTasks(func(k *offertest.Task) {
			if on[k.Agent]++; len(on) <= c.broken {
				k.Send(cannotStart)
			} else {
				offertest.RunFor(time.Second)(k)
			}
		}))
		returns, cfg := 0, batch.Config{AtMostOnce: true}
		if c.option {
			cfg.Returned = func(queue.JobID, msg.TaskStatus, []offer.AgentID) { returns++ }
		}
		b := site.team("b", cfg, msg.FrameworkInfo{})
		b.submit(queue.Job{ID: "x", Count: c.members, Apart: true}, one, 0)
		site.Advance(2 * time.Minute)
		require.Equal(t, []any{c.want, c.returns, c.launches}, []any{b.ended["x"].State, returns, len(on)}, "%+v", c)
		for _, n := range on {
			require.Equal(t, 1, n)
		}
	}
}

// An older agent reports a task as dropped after a reboot, although it may have started. The master may repeat that without its reason.
func TestDroppedAfterARebootIsNoProof(t *testing.T) {
	for _, last := range []msg.TaskStatus{{Source: msg.SourceAgent, Reason: msg.ReasonAgentRestarted}, {Source: msg.SourceMaster, Reason: msg.ReasonReconciliation}} {
		c := &site{t: t, Cluster: offertest.New(t, offertest.WithAgents(2, one), offertest.WithTasks(func(*offertest.Task) {}))}
		b := c.team("b", batch.Config{AtMostOnce: true}, msg.FrameworkInfo{Checkpoint: true})
		b.submit(queue.Job{ID: "x"}, one, 0)
		c.Advance(2 * time.Second)
		last.Task, last.State = "x", msg.TaskDropped
		b.StatusUpdate(nil, last)
		c.Advance(time.Minute)
		require.Equal(t, msg.TaskDropped, b.ended["x"].State)
	}
}

// Jobs that would exceed the size of a call start on later offers.
func TestLargeLaunchesAreSplit(t *testing.T) {
	c := newSite(t, offertest.WithAgents(1, "cpus:100;mem:100000"))
	inCall, most := map[msg.OfferID]int{}, 0
	args := []string{"work", strings.Repeat("x", 60_000), strings.Repeat("\x01", 60_000)}
	b := c.team("b", batch.Config{Launch: func(_ queue.JobID, task *msg.TaskInfo, on msg.Offer) {
		task.Command = &msg.CommandInfo{Value: "work", Arguments: args}
		inCall[on.ID]++
		most = max(most, inCall[on.ID])
	}}, msg.FrameworkInfo{})
	for i := range 50 {
		require.NoError(t, b.Submit(queue.Job{ID: queue.JobID(fmt.Sprint(i)), Role: "b", Needs: resource.MustParse(one)}, msg.TaskInfo{Command: &msg.CommandInfo{Value: "work"}}))
	}
	c.Advance(10 * time.Second)
	require.Len(t, c.Tasks(), 50)
	require.Less(t, most*7*60_000, 8<<20)
}

type killCount struct {
	framework.HostDriver
	atomic.Int64
}

func (d *killCount) Kill(task msg.TaskID, agent offer.AgentID, policy msg.KillPolicy) error {
	d.Add(1)
	return d.HostDriver.Kill(task, agent, policy)
}

// So a program can store why a gang has failed.
func TestProgramHearsOfAFailureBeforeTheKills(t *testing.T) {
	var kills killCount
	killsAtEnd := make(chan int64, 2)
	cfg := batch.Config{
		LaunchMembers: func(_ queue.JobID, tasks []msg.TaskInfo, _ []msg.Offer) { tasks[0].Data = []byte("fails") },
		MemberEnded:   func(queue.JobID, int, msg.TaskStatus) { killsAtEnd <- kills.Load() },
	}

	onFarm(t, master.Config{}, cfg, func(f *farm) {
		time.Sleep(time.Minute)
		kills.HostDriver = f.session.Driver().(framework.HostDriver)
		f.jobs.Reregistered(&kills, msg.MasterInfo{})
		time.Sleep(time.Minute)

		gang := queue.Job{ID: "gang", Role: "own", Count: 2, Needs: resource.MustParse("cpus:1")}
		require.NoError(f, f.jobs.Submit(gang, taskFor("echo", "1h")))
		time.Sleep(time.Minute)
		require.Len(f, killsAtEnd, 2)
		require.Zero(f, <-killsAtEnd, "a kill overtakes its cause")
		require.EqualValues(f, 1, <-killsAtEnd)
	})
}
