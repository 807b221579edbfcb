package batch_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/role"
)

const (
	threeCPUs     = "cpus:3;mem:128"
	smallExecutor = "cpus:0.25;mem:32"
)

// requireStart lets time pass until a job has started.
func (b *team) requireStart(id queue.JobID, within time.Duration) {
	c := b.c
	c.t.Helper()

	for end := c.Elapsed() + within; len(c.starts[string(id)]) == 0; c.Advance(time.Second) {
		if c.Elapsed() >= end {
			c.t.Fatalf("after %v, %s %s", within, id, b.Explain(id))
		}
	}
}

// The scheduler declines during the window, so the master doubts its hint. It also revives, so the trial offers never back off.
func TestGangStartsSoonAfterMaintenance(t *testing.T) {
	for name, gang := range map[string]gangSpec{
		"fixed port": {id: "gang", members: 2, needs: threeCPUs, hasFixedPort: true},
		"executor":   {id: "gang", members: 2, needs: threeCPUs, executor: smallExecutor},
	} {
		for i := range long.Or(t, 15, 2) {
			window := time.Duration(20+i*i*3) * time.Second
			t.Run(fmt.Sprint(name, " ", window), func(t *testing.T) {
				c := newGangSite(t, 2)
				lab := c.plainTeam("lab")
				c.maintain(map[string]time.Duration{"agent-1": window})
				lab.submitGang(gang)

				c.Advance(window)
				require.Empty(t, c.starts)
				lab.requireStart(gang.id, time.Minute)
			})
		}
	}
}

// The scheduler goes on declining the offers for another job, whose agent stays in maintenance.
func TestGangStartsBesideADeclinedJob(t *testing.T) {
	for members := 1; members <= 2; members++ {
		c := newGangSite(t, 3)
		lab := c.plainTeam("lab")
		c.maintain(map[string]time.Duration{"agent-1": 20 * time.Second, "agent-3": time.Hour})
		lab.submitGang(gangSpec{id: "tied", members: members, needs: two, constraints: onWorker(2)})
		lab.submitGang(gangSpec{id: "gang", members: 2, needs: threeCPUs, hasFixedPort: true, constraints: append(onWorker(0), onWorker(1)...)})

		c.Advance(20 * time.Second)
		lab.requireStart("gang", time.Minute)
	}
}

// Each member of the first gang has 3 cpus, and so needs an agent and an executor of its own.
func TestImpossibleGangBlocksNoLaterOne(t *testing.T) {
	for name, scene := range map[string]struct {
		members                         int
		executor, limit, guarantee, why string
	}{
		"limit":                    {2, smallExecutor, "cpus:5", "", "exceeds the limit of role lab"},
		"guarantee":                {2, smallExecutor, "", "cpus:3", "guarantees of other roles"},
		"too few agents":           {3, smallExecutor, "", "", "too few workers"},
		"limit, by one executor":   {2, smallExecutor, "cpus:6", "", "exceeds the limit of role lab"},
		"limit, by the second":     {2, "cpus:1", "cpus:7", "", "limit"},
		"guarantee, by the second": {2, "cpus:1", "", "cpus:1", "guarantees of other roles"},
	} {
		for _, delay := range long.OrFirst(t, 2, []time.Duration{0, 10 * time.Second, 30 * time.Minute}) {
			t.Run(fmt.Sprint(name, " ", delay), func(t *testing.T) {
				c := newGangSite(t, 2)
				c.setQuota(scene.limit, scene.guarantee)
				lab := c.plainTeam("lab")
				lab.submitGang(gangSpec{id: "first", members: scene.members, needs: threeCPUs, executor: scene.executor})
				c.Advance(delay)

				lab.submitGang(gangSpec{id: "later", members: 2, needs: "cpus:2;mem:3072", runs: time.Second})
				lab.requireStart("later", time.Minute)

				for range 5 {
					c.Advance(7 * time.Second)
					require.Contains(t, lab.Explain("first"), scene.why)
				}

				c.setQuota("", "")
				c.AddAgent("another", "cpus:4;mem:4096")
				lab.requireStart("first", time.Minute)
			})
		}
	}
}

func TestGangAboveTheLimitFreesItsKey(t *testing.T) {
	c := newGangSite(t, 2)
	c.setQuota("cpus:5", "")
	lab := c.plainTeam("lab")
	lab.submitGang(gangSpec{id: "first", key: "model", members: 2, needs: threeCPUs, executor: smallExecutor})
	lab.submitGang(gangSpec{id: "later", key: "model", members: 2, needs: two, executor: smallExecutor})
	lab.requireStart("later", time.Minute)
}

func TestGangSharesItsExecutorToFitARaisedLimit(t *testing.T) {
	c := newGangSite(t, 2)
	c.setQuota("cpus:3", "")
	lab := c.plainTeam("lab")
	lab.submitGang(gangSpec{id: "gang", members: 3, needs: one, executor: "cpus:1"})
	c.Advance(time.Minute)
	require.Equal(t, queue.Reason{Cause: queue.Limit, Never: true}, lab.Why("gang"))

	c.setQuota("cpus:4", "")
	lab.requireStart("gang", time.Minute)
}

// Beside a backlog the gang needs kept room, which it gets only while its hint lists it whole.
func TestGangIsWholeAgainAfterALimitEnds(t *testing.T) {
	c := newGangSite(t, 2)
	c.plainTeam("rival").stream(150, 20*time.Second)
	c.setQuota("cpus:7", "")
	lab := c.plainTeam("lab")
	lab.submitGang(gangSpec{id: "gang", members: 2, needs: threeCPUs, executor: "cpus:1"})
	c.Advance(time.Minute)

	c.setQuota("", "")
	lab.requireStart("gang", 4*time.Minute)
}

// The later job needs kept room, so it must have its turn without a break.
func TestImpossibleGangDoesNotTakeItsKeyBack(t *testing.T) {
	for limit, why := range map[string]string{"": "too few workers", "cpus:5": "exceeds the limit"} {
		t.Run(why, func(t *testing.T) {
			c := newGangSite(t, 2)
			c.setQuota(limit, "")
			c.plainTeam("rival").stream(100, 20*time.Second)
			c.Advance(time.Second)

			lab := c.plainTeam("lab")
			lab.submitGang(gangSpec{id: "first", key: "model", members: 3, needs: threeCPUs, executor: smallExecutor})
			lab.submitGang(gangSpec{id: "later", key: "model", members: 1, needs: threeCPUs, executor: smallExecutor})
			lab.requireStart("later", 2*time.Minute)

			c.Advance(10 * time.Second)
			require.Contains(t, lab.Explain("first"), why)
		})
	}
}

// A member of each gang has 3 cpus with its executor, but only two of the later gang can share an agent.
func TestGangIsJudgedByItsOwnExecutor(t *testing.T) {
	for name, first := range map[string]gangSpec{
		"smaller executor": {id: "first", members: 4, needs: "cpus:2.5;mem:128", executor: "cpus:0.5"},
		"command":          {id: "first", members: 4, needs: threeCPUs},
	} {
		t.Run(name, func(t *testing.T) {
			lab := newGangSite(t, 2).plainTeam("lab")
			lab.submitGang(first)
			lab.submitGang(gangSpec{id: "later", members: 4, needs: one, executor: "cpus:2", executorID: "large"})
			lab.requireStart("later", time.Minute)
		})
	}
}

// The queue has seen both agents, so it would keep all offers for the first gang.
func TestCommandsAboveQuotaBlockNoPreemptingTeam(t *testing.T) {
	for name, quota := range map[string]struct{ limit, guarantee string }{"limit": {"cpus:5", ""}, "guarantee": {"", "cpus:3"}} {
		t.Run(name, func(t *testing.T) {
			c := newGangSite(t, 2)
			lab := c.preemptingTeam("lab")
			lab.submitGang(gangSpec{id: "earlier", members: 2, needs: threeCPUs, runs: 10 * time.Second})
			lab.requireStart("earlier", time.Minute)

			c.setQuota(quota.limit, quota.guarantee)
			lab.submitGang(gangSpec{id: "first", members: 2, needs: threeCPUs})
			lab.submitGang(gangSpec{id: "later", members: 2, needs: two})
			lab.requireStart("later", time.Minute)

			lab.submitGang(gangSpec{id: "urgent", members: 2, needs: two, priority: 1})
			lab.requireStart("urgent", time.Minute)
		})
	}
}

// The queue knows no limits, so it would preempt the job after each of its starts.
func TestNoJobIsPreemptedForAGangAboveTheLimit(t *testing.T) {
	for name, executor := range map[string]string{"command": "", "executor": smallExecutor} {
		t.Run(name, func(t *testing.T) {
			c := newGangSite(t, 2)
			lab := c.preemptingTeam("lab")
			lab.submitGang(gangSpec{id: "low", members: 2, needs: "cpus:4;mem:4096"})
			lab.requireStart("low", time.Minute)

			c.setQuota("cpus:5", "")
			lab.submitGang(gangSpec{id: "high", members: 2, needs: threeCPUs, executor: executor, priority: 2})
			c.Advance(time.Minute)
			require.Equal(t, []string{"low", "low"}, c.running())

			if executor == "" {
				lab.submitGang(gangSpec{id: "middle", members: 2, needs: two, priority: 1})
				lab.requireStart("middle", 10*time.Second)
				c.Advance(time.Minute)
				require.Len(t, c.starts["middle"], 2, "each member starts once")
			}

			c.setQuota("", "")
			lab.requireStart("high", 10*time.Second)
		})
	}
}

// The urgent gang needs its victim's room and the open offers, which the queue would keep for the impossible one.
func TestImpossibleGangBlocksNoPreemption(t *testing.T) {
	const executor = "mem:32"
	for name, scene := range map[string]struct {
		lowNeeds               string
		priority, laterMembers int
	}{"small victim": {one, 1, 2}, "large victim": {threeCPUs, 2, 1}} {
		t.Run(name, func(t *testing.T) {
			c := newGangSite(t, 2)
			lab := c.preemptingTeam("lab")
			lab.submitGang(gangSpec{id: "earlier", members: 2, needs: "cpus:4;mem:4096", runs: time.Second})
			lab.submitGang(gangSpec{id: "low", members: 2, needs: scene.lowNeeds, executor: executor})
			c.Advance(3 * time.Second)

			c.setQuota("", "cpus:1")
			lab.submitGang(gangSpec{id: "impossible", members: 2, needs: "cpus:4;mem:128", executor: executor, priority: scene.priority})
			c.Advance(10 * time.Second)

			lab.submitGang(gangSpec{id: "urgent", members: 3, needs: "cpus:2;mem:128", executor: executor, priority: 1})
			lab.submitGang(gangSpec{id: "later", members: scene.laterMembers, needs: one, executor: executor})
			lab.requireStart("urgent", 20*time.Second)
		})
	}
}

// The queue finds victims for both gangs, so they could pass the only slot back and forth without a pause.
func TestImpossibleGangsWithASemaphoreLetTheSchedulerRest(t *testing.T) {
	c := newGangSite(t, 3)
	clockReads := 0
	now := func() offer.Time {
		clockReads++
		return c.Now()
	}

	jobs, err := batch.New(batch.Config{Now: now, Queue: queue.Config{Reclaim: queue.ForPriority}})
	require.NoError(t, err)
	c.Scheduler(msg.FrameworkInfo{Name: "lab", Roles: []role.Name{"lab"}}, jobs)

	lab := &team{Scheduler: jobs, c: c, name: "lab"}
	lab.stream(12, 0)
	c.Advance(time.Second)

	c.setQuota("cpus:2", "")
	for i, id := range []queue.JobID{"first", "second"} {
		lab.submit(queue.Job{ID: id, Priority: 1, Count: 2, Semaphore: "licence", SemaphoreLimit: 1}, fmt.Sprint("cpus:3;mem:", 64+i), 0)
	}
	c.Advance(5 * time.Second)

	clockReads = 0
	c.Advance(time.Second)
	require.Less(t, clockReads, 100)
	require.Len(t, c.running(), 12)
}

// The first victims restart, so the gang needs a second try. Meanwhile the scheduler asks the master where it could start. The obstacles
// of these questions come and go, but they bar no job.
func TestUrgentGangStartsWithinItsLimit(t *testing.T) {
	c := newGangSite(t, 3)
	lab := c.preemptingTeam("lab")
	lab.submitGang(gangSpec{id: "earlier", members: 3, needs: "cpus:4;mem:4096", runs: 4 * time.Second})
	c.Advance(3 * time.Second)

	c.setQuota("cpus:10", "")
	lab.stream(5, 0)
	c.Advance(13 * time.Second)

	lab.submitGang(gangSpec{id: "urgent", members: 2, needs: "cpus:4;mem:128", priority: 1})
	lab.requireStart("urgent", 3*time.Minute)
}

// A Revive makes the master offer all agents again.
func TestImpossibleGangGetsFewOffers(t *testing.T) {
	const agents = 4
	c := newGangSite(t, agents)
	c.plainTeam("lab").submitGang(gangSpec{id: "gang", members: agents + 1, needs: threeCPUs, executor: smallExecutor})
	c.Advance(time.Minute)

	declined := 0
	for _, event := range c.Events() {
		if strings.HasSuffix(fmt.Sprint(event), " declined") {
			declined++
		}
	}
	require.Positive(t, declined)
	require.Less(t, declined, 20*agents)
}

// With Reclaim the master judges commands too, but only the queue knows why they stop no job.
func TestAWaitingCommandSaysWhyItDoesNotPreempt(t *testing.T) {
	c := newGangSite(t, 1)
	lab := c.preemptingTeam("lab")
	lab.submit(queue.Job{ID: "running", Protected: true}, threeCPUs, 0)
	c.Advance(time.Second)

	lab.submit(queue.Job{ID: "equal"}, threeCPUs, 0)
	lab.submit(queue.Job{ID: "urgent", Priority: 1}, threeCPUs, 0)
	c.Advance(time.Minute)

	require.Equal(t, queue.NotEntitled, lab.Why("equal").NoStop, lab.Explain("equal"))
	require.Equal(t, queue.VictimsProtected, lab.Why("urgent").NoStop, lab.Explain("urgent"))
	require.Contains(t, lab.Explain("urgent"), "it would have to stop protected jobs")
}
