package pool_test

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
)

// restarted returns a new pool with the jobs of old, which have gone through JSON.
func restarted(t *testing.T, old *pool.Pool, cfg queue.Config, size int) *pool.Pool {
	text, err := json.Marshal(old.Jobs())
	require.NoError(t, err)
	var jobs []queue.Status
	require.NoError(t, json.Unmarshal(text, &jobs))
	time.Sleep(time.Second)
	p := newPool(t, cfg, size)
	require.NoError(t, p.RestoreStatus(jobs...))
	return p
}

func TestACancelledJobOnlyEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := queue.Config{Reclaim: queue.ForPriority}
		p, urgent := newPool(t, cfg, 2), small("urgent")
		require.NoError(t, p.Submit(small("unwanted")))
		require.NoError(t, p.Submit(small("healthy")))
		unwanted, healthy := wait(t, p, "unwanted"), wait(t, p, "healthy")
		require.NoError(t, p.Cancel("unwanted"))
		urgent.Priority = 1
		require.NoError(t, p.Submit(urgent))
		for _, p := range []*pool.Pool{restarted(t, p, cfg, 2), p} {
			_, err := p.Wait(t.Context(), "unwanted")
			require.ErrorIs(t, err, queue.ErrUnknownJob)
			require.ErrorIs(t, context.Cause(p.Context(unwanted)), context.Canceled)
			require.NoError(t, p.Requeue(unwanted))
			require.NoError(t, p.Context(healthy).Err())
			require.Len(t, p.Jobs(), 2)
			wait(t, p, "urgent")
		}
	})
}

func TestAHalfReportedGangEndsAfterARestart(t *testing.T) {
	for _, again := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			cfg := queue.Config{Pull: true}
			p, gang, starts := newPool(t, cfg, 2), small("gang"), make(chan queue.Start)
			gang.Count = 2
			require.NoError(t, p.Submit(gang))
			for range 2 {
				go func() {
					s, err := p.Next(t.Context(), "m")
					assert.NoError(t, err)
					starts <- s
				}()
			}
			first, second := <-starts, <-starts
			require.NoError(t, map[bool]func(queue.Start) error{false: p.Finish, true: p.Requeue}[again](first))
			p = restarted(t, p, cfg, 2)
			require.ErrorIs(t, p.Finish(first), queue.ErrOldAttempt)
			require.Equal(t, again, p.Context(second).Err() != nil)
			require.NoError(t, p.Finish(second))
			require.True(t, p.Held(gang.Role).IsEmpty())
			require.Equal(t, again, len(p.Jobs()) == 1)
		})
	}
}

// The earlier job came from Do or from Submit, in this pool or before a restart.
func TestALateReportLeavesANewJobAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := queue.Config{Pull: true}
		p := newPool(t, cfg, 1)
		next := func() queue.Start {
			s, err := p.Next(t.Context(), "m")
			require.NoError(t, err)
			return s
		}
		go func() {
			assert.NoError(t, p.Do(t.Context(), small("build"), func(context.Context, queue.Start) error { return nil }))
		}()
		late := []queue.Start{next()}
		synctest.Wait()
		for _, restart := range []string{"never", "before", "waiting", "running"} {
			restartIf := func(when string) {
				if when == restart {
					p = restarted(t, p, cfg, 1)
				}
			}
			restartIf("before")
			require.NoError(t, p.Submit(small("build")))
			restartIf("waiting")
			s := next()
			restartIf("running")
			for _, old := range late {
				require.ErrorIs(t, p.Finish(old), queue.ErrOldAttempt, restart)
				require.ErrorIs(t, p.Requeue(old), queue.ErrOldAttempt, restart)
			}
			require.NoError(t, p.Finish(s))
			late = append(late, s)
		}
	})
}

// An earlier release stored no submission. The start that a worker holds still counts, also after a second restart.
func TestAStatusWithoutASubmissionTakesItsReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{}, 1)
		require.NoError(t, p.RestoreStatus(queue.Status{Job: small("x"), State: queue.Running, Attempt: 1, On: []offer.AgentID{"m"}}))
		require.NoError(t, restarted(t, p, queue.Config{}, 1).Finish(queue.Start{Job: "x", Attempt: 1, Submission: 7}))
	})
}

func TestSubmitNeedsAnIDWithoutPull(t *testing.T) {
	p := newPool(t, queue.Config{}, 1)
	require.ErrorIs(t, p.Submit(small("")), queue.ErrJob)
	require.Empty(t, p.Jobs())
}

func TestFinishAndNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{Pull: true}, 1)
		for _, id := range []queue.JobID{"1", "2", "3"} {
			j := small(id)
			j.Key = "main"
			j.Prefer = []offer.ConstraintGroup{{Attributes: []offer.Constraint{{By: offer.ByHostname, Is: offer.Equals, Value: "m"}}}}
			require.NoError(t, p.Submit(j))
		}
		first, err := p.Next(t.Context(), "m")
		require.NoError(t, err)
		require.NoError(t, p.AddAgent(offer.AgentSpec{ID: "cold", Total: cpus(1)}))
		cold := make(chan queue.Start, 1)
		go func() {
			s, _ := p.Next(t.Context(), "cold")
			cold <- s
		}()
		synctest.Wait()
		second, err := p.FinishAndNext(t.Context(), first)
		require.NoError(t, err)
		require.Equal(t, queue.JobID("2"), second.Job)
		_, err = p.FinishAndNext(t.Context(), first)
		require.ErrorIs(t, err, queue.ErrUnknownJob)

		require.NoError(t, p.RemoveAgent("m"))
		_, err = p.FinishAndNext(t.Context(), second)
		require.ErrorIs(t, err, pool.ErrAgentRemoved)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err = p.FinishAndNext(ctx, <-cold)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Empty(t, p.Jobs(), "both reports have counted")
	})
}
