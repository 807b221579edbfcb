package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func endless(o *order) { o.runs = 100 * time.Hour }

func tiedTo(worker int) func(*order) { return func(o *order) { o.Constraints = onWorker(worker) } }

func urgentFourCPUs(o *order) {
	o.Priority, o.runs = 5, time.Second
	o.add("cpus:3")
}

// Ann has three long jobs on one worker, and one on the other. Bob has the rest. Then she has an urgent job for a whole worker.
func TestUrgentJobNeedsStopsAndARivalsCPU(t *testing.T) {
	const whole, small = "cpus:4;mem:1024", "cpus:3;mem:1024"
	type changes = []func(*order)

	for name, want := range map[string]struct {
		first             string // the size of the first worker
		ownFramework      bool   // of bob
		minRun            time.Duration
		low, rival, large changes
		starts            bool
		stopped           int
	}{
		"one framework":             {first: whole, starts: true, stopped: 3},
		"two frameworks":            {first: whole, ownFramework: true, starts: true, stopped: 3},
		"tied to the second worker": {first: whole, large: changes{tiedTo(1)}, starts: true, stopped: 4},
		"the first is too small":    {first: small, ownFramework: true, starts: true, stopped: 4},
		"both are too small":        {first: whole, large: changes{func(o *order) { o.add("cpus:1") }}},
		"protected":                 {first: whole, low: changes{func(o *order) { o.Protected = true }}},
		"too young":                 {first: whole, minRun: time.Hour},
		"the rival stays":           {first: whole, rival: changes{endless}},
	} {
		t.Run(name, func(t *testing.T) {
			long.Unless(t, name, "the first is too small", "the rival stays", "protected")
			c := newContest(t, 1, offertest.WithAgents(1, want.first), offertest.WithAgents(1, whole))
			jobs := c.scheduler(queue.Config{Reclaim: queue.ForPriority, MinRun: want.minRun}, "ann", "bob")
			for _, worker := range []int{0, 0, 0, 1} {
				c.submit(jobs, "ann", append(want.low, endless, tiedTo(worker))...)
			}
			c.Advance(time.Second)
			low := c.Tasks()

			rival := jobs
			if want.ownFramework {
				rival = c.scheduler(queue.Config{}, "bob")
			}
			c.backlog(rival, "bob", 12, want.rival...)
			c.Advance(10 * time.Second)

			urgent := c.submit(jobs, "ann", append(want.large, urgentFourCPUs)...)
			for c.Elapsed() < 3*time.Minute && !urgent.ended {
				c.Advance(10 * time.Second)
			}
			require.Equal(t, want.starts, urgent.ended, jobs.Explain(urgent.ID))
			require.Equal(t, want.stopped, c.endedOf(low))
		})
	}
}

func (c *contest) endedOf(tasks []*offertest.Task) int {
	ended := len(tasks)
	for _, running := range c.Tasks() {
		for _, k := range tasks {
			if k.Info.ID == running.Info.ID {
				ended--
			}
		}
	}
	return ended
}

// Only the master can see that the job of another framework does not end.
func TestNoStopsBesideALongJobOfAnotherFramework(t *testing.T) {
	c := newContest(t, 1, offertest.WithAgents(1, "cpus:4;mem:1024"))
	c.submit(c.scheduler(queue.Config{}, "bob"), "bob", endless)
	jobs := c.scheduler(forPriority, "ann")
	low := c.submit(jobs, "ann", endless)
	c.Advance(time.Hour)

	c.submit(jobs, "ann", urgentFourCPUs)
	c.Advance(20 * time.Minute)
	require.Len(t, low.starts, 1)
	require.Len(t, c.Tasks(), 2)
}

func TestTwoKindsOfUrgentJobsShareOneSlot(t *testing.T) {
	c := newContest(t, 1, offertest.WithAgents(1, "cpus:4;mem:1024"))
	jobs := c.scheduler(forPriority, "ann")
	c.backlog(jobs, "ann", 4, endless)
	c.Advance(time.Second)

	urgent := func(o *order) {
		o.Priority = 5
		o.Semaphore, o.SemaphoreLimit = "vendor", 1
	}
	first := c.submit(jobs, "ann", urgent)
	second := c.submit(jobs, "ann", urgent, func(o *order) { o.add("mem:1") })

	c.Advance(time.Minute)
	require.True(t, first.ended, jobs.Explain(first.ID))
	require.True(t, second.ended, jobs.Explain(second.ID))
}

// unanswered is a scheduler whose master names no obstacles.
type unanswered struct{ *batch.Scheduler }

func (s unanswered) StandingChanged(d framework.Driver, told msg.Standing) {
	told.Obstacles = nil
	s.Scheduler.StandingChanged(d, told)
}

func TestNoStopsWithoutAnAnswerOfTheMaster(t *testing.T) {
	c := newContest(t, 1, offertest.WithAgents(1, "cpus:2;mem:1024"))
	jobs, err := batch.New(batch.Config{Now: c.Now, Queue: forPriority})
	require.NoError(t, err)
	c.Scheduler(msg.FrameworkInfo{Name: "ann", Roles: []role.Name{"ann"}}, unanswered{jobs})

	c.submit(jobs, "ann", endless)
	c.Advance(time.Second)
	low := c.Tasks()

	c.submit(jobs, "ann", urgentFourCPUs)
	c.Advance(time.Minute)
	require.Zero(t, c.endedOf(low))
}

// The urgent job lacks only memory, and the low one holds none.
func TestNoStopsForRoomThatIsFree(t *testing.T) {
	c := newContest(t, 1, offertest.WithAgents(1, "cpus:8;mem:1024"))
	jobs := c.scheduler(forPriority, "ann")
	c.submit(jobs, "ann", endless, func(o *order) { o.Needs = resource.MustParse("cpus:1") })
	c.submit(c.scheduler(queue.Config{}, "bob"), "bob", endless, func(o *order) { o.add("mem:800") })
	c.Advance(5 * time.Second)
	running := c.Tasks()

	c.submit(jobs, "ann", urgentFourCPUs, func(o *order) { o.add("mem:400") })
	c.Advance(5 * time.Minute)
	require.Zero(t, c.endedOf(running))
}

// Each worker has just enough room for the job whose executor it runs. The queue knows no executors, so it may choose the other worker.
func TestNoStopsForAnUrgentJobThatFitsBesideItsExecutor(t *testing.T) {
	for warm := range 2 {
		c := newGangSite(t, 2)
		lab := c.preemptingTeam("lab")
		lab.submitGang(gangSpec{id: "low a", needs: two, executor: "cpus:1", executorID: "a", constraints: onWorker(warm)})
		lab.submitGang(gangSpec{id: "low b", needs: two, executor: "cpus:1", executorID: "b", constraints: onWorker(1 - warm)})
		c.Advance(time.Second)

		lab.submitGang(gangSpec{id: "urgent", priority: 1, needs: one, executor: "cpus:1", executorID: "a"})
		lab.submitGang(gangSpec{id: "later", needs: one, executor: "cpus:1", executorID: "b"})
		c.Advance(time.Minute)

		for _, id := range []string{"low a", "low b", "urgent", "later"} {
			require.Len(t, c.starts[id], 1, id)
		}
	}
}

// The worker has memory for one executor. The first urgent job keeps that running, so no stop can help the second.
func TestNoStopsForAnUrgentJobWhoseExecutorCannotFit(t *testing.T) {
	const large = "mem:2500"

	c := newGangSite(t, 1)
	lab := c.preemptingTeam("lab")
	lab.submitGang(gangSpec{id: "low", needs: two, executor: large, executorID: "b"})
	c.Advance(time.Second)
	lab.submitGang(gangSpec{id: "wide", needs: threeCPUs, executor: large, executorID: "a"})
	c.Advance(time.Second)

	lab.submitGang(gangSpec{id: "first", priority: 1, needs: one, executor: large, executorID: "a"})
	lab.submitGang(gangSpec{id: "second", priority: 1, needs: two, executor: large, executorID: "b"})
	lab.submitGang(gangSpec{id: "later", needs: one, executor: large, executorID: "a"})
	c.Advance(time.Minute)

	require.ElementsMatch(t, []string{"first", "later"}, c.running())
}
