package batch_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

var command = msg.TaskInfo{Command: &msg.CommandInfo{Value: "work"}}

// failAll fails the running tasks of a job.
func (c *site) failAll(id queue.JobID, why msg.Reason) {
	for _, task := range c.Tasks() {
		if task.Info.Name == string(id) {
			task.Send(msg.TaskStatus{State: msg.TaskFailed, Reason: why, Message: "it broke"})
		}
	}
}

func TestAFailedJobRunsAgainAfterABackoff(t *testing.T) {
	c := newSite(t, offertest.WithAgents(1, two))
	b := c.team("b", batch.Config{Retries: 11}, msg.FrameworkInfo{})
	b.submit(queue.Job{ID: "job"}, one, 0)
	c.Advance(time.Second)

	for _, seconds := range []time.Duration{1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300} {
		c.failAll("job", "")
		c.Advance(seconds*time.Second - time.Millisecond)
		require.Empty(t, c.running())
		require.Contains(t, b.Explain("job"), "it broke")

		c.Advance(time.Second / 2)
		require.Equal(t, []string{"job"}, c.running(), "after %d s", seconds)
		require.Empty(t, b.ended)
	}

	c.failAll("job", "")
	c.Advance(time.Second)
	require.Equal(t, msg.TaskFailed, b.ended["job"].State)
}

func TestAJobAtItsLimitIsNotRetried(t *testing.T) {
	for _, why := range []msg.Reason{msg.ReasonMaxCompletionTimeReached, msg.ReasonContainerLimitationMemory} {
		c := newSite(t, offertest.WithAgents(1, two))
		b := c.team("b", batch.Config{Retries: 3}, msg.FrameworkInfo{})
		b.submit(queue.Job{ID: "job"}, one, 0)
		c.Advance(time.Second)

		c.failAll("job", why)
		c.Advance(time.Second)
		require.Equal(t, why, b.ended["job"].Reason)
	}
}

func TestABackoffKeepsItsKeyButNoSemaphore(t *testing.T) {
	c := newSite(t, offertest.WithAgents(2, two))
	b := c.team("b", batch.Config{Retries: 9}, msg.FrameworkInfo{})
	b.submit(queue.Job{ID: "first", Key: "k", Semaphore: "s", SemaphoreLimit: 1}, one, 0)
	b.submit(queue.Job{ID: "same key", Key: "k"}, one, 0)

	for range 9 {
		c.Advance(5 * time.Minute)
		c.failAll("first", "")
	}
	b.submit(queue.Job{ID: "same semaphore", Semaphore: "s", SemaphoreLimit: 1}, one, 0)
	c.Advance(4 * time.Minute)
	require.Equal(t, []string{"same semaphore"}, c.running())

	require.NoError(t, b.Cancel("first"))
	c.Advance(time.Minute)
	require.ElementsMatch(t, []string{"same semaphore", "same key"}, c.running())
	require.Empty(t, b.ended)
}

func TestACallIsRetried(t *testing.T) {
	onFarm(t, master.Config{}, batch.Config{Retries: 2}, func(f *farm) {
		tries := make(chan struct{}, 10)
		f.addWorker("other", host.Executors{"flaky": host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) {
			tries <- struct{}{}
			return nil, context.DeadlineExceeded
		})})

		require.ErrorAs(f, <-f.callWith(queue.Job{}, taskFor("flaky", "")), new(*batch.JobError))
		require.Len(f, tries, 3)
	})
}

func TestBadRetriesAreRefused(t *testing.T) {
	for _, cfg := range []batch.Config{{Retries: -1}, {Retries: 1, AtMostOnce: true}} {
		_, err := batch.New(cfg)
		require.ErrorIs(t, err, batch.ErrConfig)
		require.ErrorContains(t, err, "Retries")
	}
}

func TestFailuresAreLoggedWithoutEnded(t *testing.T) {
	c := newSite(t, offertest.WithAgents(1, two))
	jobs, err := batch.New(batch.Config{Now: c.Now, Retries: 1})
	require.NoError(t, err)

	s := withLog{jobs, &strings.Builder{}}
	c.Scheduler(msg.FrameworkInfo{Name: "b"}, s)
	require.NoError(t, s.Submit(queue.Job{ID: "job", Needs: resource.MustParse(one)}, command))
	require.NoError(t, s.Submit(queue.Job{ID: "huge", Needs: resource.MustParse("cpus:64")}, command))

	for _, wanted := range []string{`will run again" job=job retry=1 cause="it broke"`, `job=job state=TASK_FAILED cause="it broke"`} {
		c.Advance(time.Minute)
		c.failAll("job", "")
		c.Advance(time.Second)
		require.Contains(t, s.text.String(), wanted)
	}
	require.Contains(t, s.text.String(), `no worker is large enough" job=huge`)
}
