package batch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
)

// withEachLock runs a test for a key, and for a semaphore with one slot. The master allows only the labels that Do needs.
func withEachLock(t *testing.T, test func(v *vendor, old, next queue.Job)) {
	for name, j := range map[string]queue.Job{"key": {Key: "account-7"}, "semaphore": vendorCall("ann", 1)} {
		t.Run(name, func(t *testing.T) {
			atVendor(t, master.Config{Bounds: master.Bounds{Labels: 2, LabelBytes: 17}}, func(v *vendor) {
				old, next := j, j
				old.ID, next.ID = "old", "next"
				test(v, old, next)
			})
		})
	}
}

// outliveServer starts a job, and restarts the server. Then next is submitted, and must wait.
func (v *vendor) outliveServer(old, next queue.Job, runs time.Duration) *visit {
	v.ask(v.Context(), old, runs)
	time.Sleep(5 * time.Second)
	v.restartServer()

	waiting := v.ask(v.Context(), next, time.Second)
	other := v.ask(v.Context(), queue.Job{Key: "another"}, time.Second)
	time.Sleep(25 * time.Second)

	require.True(v, v.hasStarted(other))
	require.Contains(v, v.jobs.Explain("next"), "1 began before a restart")
	return waiting
}

func (v *vendor) startsBetween(c *visit, from, to time.Duration) {
	time.Sleep(from)
	require.False(v, v.hasStarted(c))

	time.Sleep(to - from)
	require.True(v, v.hasStarted(c), v.jobs.Explain(c.ID))
}

func TestOldJobHoldsItsLockUntilItEnds(t *testing.T) {
	withEachLock(t, func(v *vendor, old, next queue.Job) {
		v.startsBetween(v.outliveServer(old, next, 100*time.Second), 69*time.Second, 73*time.Second)
	})
}

func TestOldJobHoldsItsLockOverItsAdoption(t *testing.T) {
	withEachLock(t, func(v *vendor, old, next queue.Job) {
		waiting := v.outliveServer(old, next, 40*time.Second)
		v.ask(v.Context(), old, time.Hour)
		v.startsBetween(waiting, 9*time.Second, 13*time.Second)
	})
}

func TestForgottenJobHoldsItsLockForTwoMinutes(t *testing.T) {
	withEachLock(t, func(v *vendor, old, next queue.Job) {
		v.startsBetween(v.outliveServer(old, next, time.Hour), 90*time.Second, 2*time.Minute)
	})
}

func TestCallWithoutAnIDHoldsItsLockUntilItIsKilled(t *testing.T) {
	withEachLock(t, func(v *vendor, old, next queue.Job) {
		old.ID = ""
		v.cleanUp = 40 * time.Second
		v.startsBetween(v.outliveServer(old, next, time.Hour), 10*time.Second, 40*time.Second)
	})
}

// A new master says nothing of the tasks of a missing worker for ten minutes.
func TestOldJobOfAMissingWorkerFreesItsLock(t *testing.T) {
	withEachLock(t, func(v *vendor, old, next queue.Job) {
		waiting := v.outliveServer(old, next, time.Hour)
		v.master.Close()
		v.replaceWorker()
		v.startMaster()
		v.startsBetween(waiting, 0, time.Minute)
	})
}

func TestReportsShowNoLocks(t *testing.T) {
	withEachLock(t, func(v *vendor, old, _ queue.Job) {
		v.ask(v.Context(), old, time.Hour)
		time.Sleep(5 * time.Second)

		var state master.Snapshot
		require.NoError(v, v.master.Do(v.Context(), func(m *master.Machine) { state = m.Snapshot() }))
		require.Zero(v, taskmeta.LocksOf(state.Tasks[0].Labels))
	})
}

func TestOldGangCountsOnce(t *testing.T) {
	c := newSite(t, offertest.WithAgents(3, two))
	c.threeRoles(batch.Config{}, "").as("a").submit(queue.Job{ID: "gang", Count: 3, Key: "k", KeyLimit: 2}, one, 0)
	c.Advance(5 * time.Second)
	c.KillScheduler("batch")

	b := c.threeRoles(batch.Config{}, c.Tasks()[0].Framework).as("b")
	b.submit(queue.Job{ID: "second", Key: "k", KeyLimit: 2}, one, 0)
	b.submit(queue.Job{ID: "third", Key: "k", KeyLimit: 2}, one, 0)
	c.Advance(time.Minute)

	require.Contains(t, c.running(), "second")
	require.NotContains(t, c.running(), "third")
}
