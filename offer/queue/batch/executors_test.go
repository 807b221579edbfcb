package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

func withModel(o *order) { o.useExecutor("resident", "mem:6000") }

// The executor does not fit a second time, and its role has had no job for a while.
func TestIdleExecutorGetsTheNextSlot(t *testing.T) {
	for _, tenant := range []role.Name{"ann", "eve"} {
		c := newContest(t, 3, offertest.WithAgents(1, "cpus:8;mem:8192"), offertest.WithAgents(1, "cpus:1;mem:1024"))
		jobs := c.scheduler(queue.Config{}, "ann", "eve")
		c.submit(jobs, "ann", withModel)
		c.play(time.Second)
		c.backlog(c.scheduler(queue.Config{}, "bob"), "bob", 20)
		c.play(30 * time.Second)

		next := c.submit(jobs, tenant, withModel)
		c.play(5 * time.Second)
		require.NotEmpty(t, next.starts, jobs.Explain(next.ID))
	}
}

func TestLoneJobStartsItsExecutorElsewhere(t *testing.T) {
	c := newContest(t, 3, offertest.WithAgents(1, "cpus:1;mem:8192"), offertest.WithAgents(1, "cpus:8;mem:8192"))
	jobs := c.scheduler(queue.Config{}, "ann")
	c.submit(jobs, "ann", withModel, endless, tiedTo(0))
	c.play(time.Second)
	c.backlog(c.scheduler(queue.Config{}, "bob"), "bob", 20)
	c.play(20 * time.Second)

	next := c.submit(jobs, "ann", withModel)
	c.play(5 * time.Second)
	require.Equal(t, c.workers[1], next.on, jobs.Explain(next.ID))
}

// The worker of the executor is too small for the second job, but the other one is only busy.
func TestExplainBesideARunningExecutor(t *testing.T) {
	c := newContest(t, 3, offertest.WithAgents(1, "cpus:1;mem:8192"), offertest.WithAgents(1, "cpus:2;mem:8192"))
	jobs := c.scheduler(queue.Config{}, "ann", "bob")
	c.submit(jobs, "ann", withModel, endless, tiedTo(0))
	c.backlog(jobs, "bob", 2, endless, tiedTo(1))
	c.play(time.Second)

	fits := c.submit(jobs, "ann", withModel, func(o *order) { o.add("cpus:1") })
	tooLarge := c.submit(jobs, "ann", withModel, func(o *order) { o.add("mem:4000") })
	c.play(time.Second)
	require.Contains(t, jobs.Explain(fits.ID), "all workers are busy")
	require.Contains(t, jobs.Explain(tooLarge.ID), "no worker is large enough")
}

// They are more kinds than a hint has room for.
func TestEachJobOfABurstGetsItsPreferredWorker(t *testing.T) {
	c := newContest(t, 1, offertest.WithAgents(60, two))
	jobs := c.scheduler(queue.Config{}, "ann")
	c.Advance(5 * time.Second)

	var burst []*order
	for i := range c.workers {
		burst = append(burst, c.submit(jobs, "ann", func(o *order) { o.Prefer = onWorker(i) }))
	}
	c.Advance(time.Second)

	for i, o := range burst {
		require.Equal(t, c.workers[i], o.on)
	}
}

// The jobs follow each other because of their caller, a key or a semaphore.
func TestSerialJobsShareOneExecutor(t *testing.T) {
	for callers, serialize := range map[int]func(*order){
		1: func(*order) {},
		2: func(o *order) { o.Key = "account" },
		3: func(o *order) { o.Semaphore, o.SemaphoreLimit = "vendor", 1 },
	} {
		c := newContest(t, 1, offertest.WithAgents(4, "cpus:4;mem:8192"))
		jobs := c.scheduler(queue.Config{}, "ann", "bob")
		c.backlog(jobs, "ann", callers, withModel, serialize)
		c.play(2 * time.Minute)

		gang := c.submit(jobs, "bob", func(o *order) { o.add("mem:7000"); o.Count = 3 })
		c.play(time.Second)
		require.Len(t, gang.starts, 3, "%d callers: %s", callers, jobs.Explain(gang.ID))
	}
}

// Each job fills a worker, so the next one needs a new executor.
func TestNewExecutorStartsSoon(t *testing.T) {
	for holds, bound := range map[string]time.Duration{"mem:6000": 100 * time.Millisecond, "": 0} {
		c := newContest(t, 1, offertest.WithAgents(3, "cpus:1;mem:8192"))
		jobs := c.scheduler(queue.Config{}, "ann")
		c.play(5 * time.Second)

		var waits []time.Duration
		for range c.workers {
			submitted := c.Elapsed()
			o := c.submit(jobs, "ann", endless, func(o *order) { o.useExecutor("resident", holds) })
			c.play(5 * time.Second)

			require.NotEmpty(t, o.starts)
			waits = append(waits, o.starts[0]-submitted)
		}
		require.LessOrEqual(t, max(waits[1], waits[2]), waits[0]+bound, holds)
	}
}
