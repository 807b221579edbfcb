package runs

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

func lendingWorld(t *testing.T, seed uint64, play func(*offertest.Task)) *world {
	rules := offer.DefaultRules(offer.V2)
	rules.Lend = 5 * time.Second
	w := newWorld(t, offertest.New(t, offertest.WithAgents(2, "cpus:2;mem:128;ports:[1-9]"), offertest.WithSeed(seed), offertest.WithEvents(50),
		offertest.WithRules(rules), offertest.WithLatency(2*time.Millisecond, 20*time.Millisecond), offertest.WithTasks(play)), seed)
	w.cfg.Lends = true
	w.Advance(5 * time.Second)
	w.start()
	return w
}

// Regular runs of the same user stop a preemptible one three times, and the service crashes at a random moment of each stop. The attempts
// count on, and the only retry is still there for a failure.
func TestPreemptionsUseUpNoRetry(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 30, 2)) {
		var attempts []int
		w := lendingWorld(t, seed, func(task *offertest.Task) {
			attempt := numberIn(task, "PROFFER_ATTEMPT")
			if strings.HasPrefix(task.Info.Name, "owner") {
				offertest.RunFor(20 * time.Second)(task)
				return
			}
			attempts = append(attempts, attempt)
			task.Running()
			switch attempt {
			case 4:
				task.After(time.Second, func() { task.Fail("no") })
			case 5:
				task.Finish()
			}
		})
		w.disk = 100 * time.Millisecond
		s := job("borrower", 1, 2)
		s.Preemptible, s.Nodes = true, int(seed%2)*2
		id := w.submit("ann", s, Options{Retries: 1})
		for n := range 3 {
			w.Advance(2 * time.Minute)
			owner := w.submit("ann", job("owner", 2-s.Nodes/2, 2))
			w.Advance(time.Duration(2000+w.random.IntN(700)) * time.Millisecond)
			w.restart()
			w.Advance(15 * time.Second)
			require.Equal(t, Running, w.report("ann", owner).State, "seed %d", seed)
			r := w.report("ann", id)
			require.Equal(t, []any{Waiting, n + 1, "it was preempted", true}, []any{r.State, *r.Restarts, r.LastCause, r.Preemptible}, "seed %d", seed)
		}
		w.Advance(3 * time.Minute)
		r := w.report("ann", id)
		require.Equal(t, Succeeded, r.State, "seed %d: %v", seed, r.Lines)
		require.Len(t, attempts, 5*max(s.Nodes, 1), "seed %d", seed)
		require.Equal(t, []int{1, 2, 3, 4, 5}, slices.Compact(attempts), "seed %d", seed)
	}
}

func TestAPreemptedServiceHasNotFailed(t *testing.T) {
	w := lendingWorld(t, 1, func(task *offertest.Task) { task.Running() })
	s := job("web", 2, 2)
	s.Preemptible, s.MaxFails = true, 1
	id := w.submit("ann", s, restart)
	for _, crashes := range []bool{false, true} {
		w.Advance(30 * time.Second)
		require.Equal(t, Counts{Running: 2}, w.report("ann", id).Commands)
		owner := w.submit("bob", job("owner", 1, 2))
		w.Advance(20 * time.Second)
		if crashes {
			w.restart()
		}
		require.Equal(t, Counts{Running: 1, Waiting: 1}, w.report("ann", id).Commands)
		w.kill("bob", owner)
	}
	w.Advance(90 * time.Second) // the owner came back soon, so its room rests for a minute
	require.Equal(t, Counts{Running: 2}, w.report("ann", id).Commands)
}

// docs/design.md §6: an older master can still read the run.
func TestWithoutLendingAPreemptibleRunIsAnOrdinaryOne(t *testing.T) {
	w := playedWorld(t, 1, 1, offertest.RunFor(time.Second))
	s := job("a", 1, 1)
	s.Preemptible = true
	id := w.submit("ann", s)
	w.Advance(5 * time.Second)
	require.Equal(t, Succeeded, w.report("ann", id).State)
	for key, value := range w.data {
		require.NotContains(t, string(value), "preempt", key)
	}
}
