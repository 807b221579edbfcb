package pool_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
)

type result struct {
	start queue.Start
	err   error
}

// next calls Next in a goroutine, and lets it ask.
func next(ctx context.Context, p *pool.Pool, id offer.AgentID) chan result {
	c := make(chan result, 1)
	go func() {
		s, err := p.Next(ctx, id)
		c <- result{s, err}
	}()
	synctest.Wait()
	return c
}

// occupy calls Do in a goroutine. The function runs until its context ends.
func occupy(t *testing.T, p *pool.Pool, j queue.Job) {
	go func() {
		_ = p.Do(t.Context(), j, func(ctx context.Context, _ queue.Start) error { <-ctx.Done(); return ctx.Err() })
	}()
	synctest.Wait()
}

func TestNextServesTheOldestCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{Pull: true}, 0)
		require.NoError(t, p.UpdateAgent("m", resource.MustParse("gpus:4")))
		gpu := resource.MustParse("gpus:1")
		first := next(t.Context(), p, "m")
		occupy(t, p, queue.Job{ID: "gang", Role: "r", Needs: gpu, Count: 2})
		require.Equal(t, queue.NotAsked, p.Why("gang").Cause)
		a, b := <-next(t.Context(), p, "m"), <-first
		want := queue.Start{Job: "gang", On: []offer.AgentID{"m", "m"}, Attempt: 1, Devices: [][]int{{0}, {1}}}
		want.Submission = p.Jobs()[0].Submission
		require.Equal(t, result{start: want}, b)
		want.Member = 1
		require.Equal(t, result{start: want}, a)
		a.start.On[0], a.start.Devices[0][0] = "changed", 9
		require.Equal(t, []any{offer.AgentID("m"), 0}, []any{b.start.On[0], b.start.Devices[0][0]}, "each call has its own copy")

		older, newer := next(t.Context(), p, "m"), next(t.Context(), p, "m")
		occupy(t, p, queue.Job{ID: "single", Role: "r", Needs: gpu})
		require.Len(t, older, 1)
		require.Empty(t, newer)
	})
}

func TestNextAfterRemoveAgent(t *testing.T) {
	for _, busy := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			p := newPool(t, queue.Config{Pull: true}, 2)
			if busy {
				next(t.Context(), p, "m")
				go func() {
					_ = p.Do(t.Context(), queue.Job{Role: "r", Needs: cpus(1)}, func(context.Context, queue.Start) error { <-t.Context().Done(); return nil })
				}()
			}
			waiting := next(t.Context(), p, "m")
			require.NoError(t, p.RemoveAgent("m"))
			require.ErrorIs(t, (<-waiting).err, pool.ErrAgentRemoved)
			require.ErrorIs(t, (<-next(t.Context(), p, "m")).err, pool.ErrAgentRemoved)

			require.NoError(t, p.AddAgent(offer.AgentSpec{ID: "m", Total: cpus(2)}))
			occupy(t, p, queue.Job{ID: "x", Role: "r", Needs: cpus(1)})
			require.Equal(t, queue.NotAsked, p.Why("x").Cause, "the old ask is forgotten")
			require.Equal(t, queue.JobID("x"), (<-next(t.Context(), p, "m")).start.Job)
		})
	}
}

func TestNextThatEndsBindsNoJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{Pull: true}, 1)
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errOwn)
		defer cancel()
		_, err := p.Next(ctx, "m")
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorIs(t, err, errOwn)
		occupy(t, p, queue.Job{ID: "x", Role: "r", Needs: cpus(1)})
		_, err = p.Next(ctx, "m")
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, queue.NotAsked, p.Why("x").Cause)
	})
}

func TestRefusedNext(t *testing.T) {
	_, err := newPool(t, queue.Config{}, 1).Next(t.Context(), "m")
	require.ErrorIs(t, err, queue.ErrConfig)
	_, err = newPool(t, queue.Config{Pull: true}, 1).Next(t.Context(), "stranger")
	require.ErrorIs(t, err, offer.ErrUnknownAgent)
}

// The hold of a running job counts when it waits again, also if its agent has come back in between.
func TestUpdateOutlivesTheAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, j := newPool(t, queue.Config{}, 1), queue.Job{ID: "x", Role: "r", Needs: cpus(1)}
		held := j
		held.Hold = true
		time.AfterFunc(time.Hour, func() {
			assert.Equal(t, queue.OnHold, p.Why("x").Cause)
			assert.NoError(t, p.Update(j))
		})
		began := time.Now()
		require.NoError(t, p.Do(t.Context(), j, func(ctx context.Context, s queue.Start) error {
			if s.Attempt == 1 {
				require.NoError(t, p.Update(held))
				require.NoError(t, p.RemoveAgent("m"))
				require.NoError(t, p.AddAgent(offer.AgentSpec{ID: "m", Total: cpus(1)}))
			}
			return ctx.Err()
		}))
		require.Equal(t, time.Hour, time.Since(began))
		require.ErrorIs(t, p.Update(j), queue.ErrUnknownJob)
	})
}

func TestAgentsNeeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{}, 2)
		for range 5 {
			occupy(t, p, queue.Job{Role: "r", Needs: cpus(2)})
		}
		require.Equal(t, []int{0, 2}, p.AgentsNeeded(offer.AgentSpec{Total: cpus(1)}, offer.AgentSpec{Total: cpus(4)}))
	})
}
