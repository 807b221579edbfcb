package pool_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
)

// Package internal/test/crowd has the random test of MaxJobs. These tests have what only a pool can do.

// call begins a call of Do that runs until its context ends.
func call(t *testing.T, p *pool.Pool, j queue.Job) <-chan error {
	ended := make(chan error, 1)
	go func() {
		ended <- p.Do(t.Context(), j, func(ctx context.Context, _ queue.Start) error {
			<-ctx.Done()
			return ctx.Err()
		})
	}()
	synctest.Wait()
	return ended
}

func TestUpdateDecidesWhoGivesWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{MaxJobs: 2}, 1)
		first := call(t, p, queue.Job{Role: "ann", Needs: cpus(2)})
		second := call(t, p, queue.Job{Role: "ann", Needs: cpus(2)})

		urgent := p.Jobs()[1].Job
		urgent.Priority = 1
		require.NoError(t, p.Update(urgent))

		require.Empty(t, call(t, p, queue.Job{Role: "bob", Needs: cpus(2)}))
		require.Len(t, first, 1)
		require.ErrorIs(t, <-first, queue.ErrTooMany)
		require.Empty(t, second)
	})
}

func TestCallThatHasStartedNeverGivesWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{MaxJobs: 3}, 3)
		for range 3 {
			call(t, p, queue.Job{Role: "ann", Needs: cpus(1)})
		}
		require.NoError(t, p.RemoveAgent("m"))
		synctest.Wait()

		require.ErrorIs(t, p.Submit(queue.Job{ID: "new", Role: "bob", Needs: cpus(1)}), queue.ErrTooMany)
	})
}

func TestMaxJobsBoundsSubmitAndRestore(t *testing.T) {
	p := newPool(t, queue.Config{MaxJobs: 2, Pull: true}, 1)
	for range 2 {
		require.NoError(t, p.Submit(queue.Job{Role: "ann", Needs: cpus(1)}))
	}
	jobs := p.Jobs()

	require.ErrorIs(t, p.Submit(queue.Job{Role: "bob", Needs: cpus(1)}), queue.ErrTooMany)
	require.ErrorIs(t, p.Submit(jobs[0].Job), queue.ErrJobExists)
	require.ErrorIs(t, newPool(t, queue.Config{MaxJobs: 1}, 1).RestoreStatus(jobs...), queue.ErrTooMany)
}
