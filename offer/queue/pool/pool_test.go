package pool_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

func cpus(n int) resource.Resources { return resource.MustParse(fmt.Sprint("cpus:", n)) }

func newPool(t testing.TB, cfg queue.Config, size int) *pool.Pool {
	p, err := pool.New(cfg)
	require.NoError(t, err)
	require.NoError(t, p.AddAgent(offer.AgentSpec{ID: "m", Total: cpus(size)}))
	return p
}

var errOwn = errors.New("the job's own error")

// world is a random history of a pool, as its functions and its operator see it.
type world struct {
	t   *testing.T
	cfg queue.Config
	p   *pool.Pool
	rng *rand.Rand

	mu     sync.Mutex
	agents map[offer.AgentID]int // cpus of those that are not removed
	used   map[offer.AgentID]int // by functions that have not returned
	limit  int                   // of role a
	held   map[role.Name]int
	jobs   []*testJob
}

type testJob struct {
	queue.Job
	cpus     int
	cancel   context.CancelFunc
	ctx      context.Context // of the function that runs; nil: none
	on       []offer.AgentID
	attempt  int
	over     bool // the function must not be called again
	returned bool
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// submit calls Do for a job that succeeds, fails, panics or exits its goroutine. It may be slow to stop, or not stop at all.
func (w *world) submit() {
	r := w.rng
	j := &testJob{cpus: 1 + r.IntN(3)}
	j.Job = queue.Job{ID: queue.JobID(fmt.Sprint(len(w.jobs))), Role: role.Name("abc"[r.IntN(3):][:1]), Needs: cpus(j.cpus), Count: 1 + r.IntN(5)/3,
		Priority: r.IntN(3), Takes: time.Duration(r.IntN(3)) * 5 * time.Second}
	runs, stopsIn, end, deaf := time.Duration(r.IntN(20))*time.Second, time.Duration(r.IntN(4))*time.Second, r.IntN(6), r.IntN(5) == 0
	ctx, cancel := context.WithCancel(context.Background())
	j.cancel, w.jobs = cancel, append(w.jobs, j)
	var last error
	f := func(attempt context.Context, s queue.Start) error {
		w.locked(func() { w.enter(attempt, j, s) })
		defer w.locked(func() { w.book(j, -1); j.ctx, j.on = nil, nil })
		stop := attempt.Done()
		if deaf {
			stop = nil
		}
		select {
		case <-stop:
			time.Sleep(stopsIn)
			last = context.Cause(attempt)
			return last
		case <-time.After(runs):
		}
		last = nil
		if end == 0 {
			last = errOwn
		}
		j.over = last == nil
		switch end {
		case 1:
			panic(errOwn)
		case 2:
			runtime.Goexit()
		}
		return last
	}
	go func() {
		defer func() {
			if p := recover(); p != nil {
				assert.Equal(w.t, errOwn, p)
			}
			w.locked(func() { j.returned = true })
		}()
		err := w.p.Do(ctx, j.Job, f)
		if ctx.Err() == nil || !errors.Is(err, context.Canceled) {
			assert.NotZero(w.t, j.attempt, "job %s returns %v without a run", j.ID, err)
			assert.Equal(w.t, last, err)
			assert.True(w.t, err == nil || err == errOwn || ctx.Err() != nil, "job %s must run again after %v", j.ID, err)
		}
	}()
}

func (w *world) enter(ctx context.Context, j *testJob, s queue.Start) {
	assert.False(w.t, j.over, "job %s runs after it has succeeded", j.ID)
	assert.Greater(w.t, s.Attempt, j.attempt)
	assert.Len(w.t, s.On, j.Count)
	j.ctx, j.on, j.attempt = ctx, s.On, s.Attempt
	w.book(j, 1)
	for _, id := range s.On {
		assert.LessOrEqual(w.t, w.used[id], w.agents[id], "job %s overbooks %s", j.ID, id)
	}
	if j.Role == "a" {
		assert.LessOrEqual(w.t, w.held["a"], w.limit, "job %s exceeds the limit", j.ID)
	}
}

func (w *world) book(j *testJob, n int) {
	for _, id := range j.on {
		w.used[id] += n * j.cpus
		w.held[j.Role] += n * j.cpus
	}
}

func (w *world) setAgent(id offer.AgentID, size int) {
	w.locked(func() {
		_, has := w.agents[id]
		if w.agents[id] = size; has {
			assert.NoError(w.t, w.p.UpdateAgent(id, cpus(size)))
		} else {
			assert.ErrorIs(w.t, w.p.UpdateAgent(id, cpus(size)), offer.ErrUnknownAgent)
			assert.NoError(w.t, w.p.AddAgent(offer.AgentSpec{ID: id, Total: cpus(size)}))
		}
	})
}

func (w *world) setLimit(n int) {
	q, err := quota.Parse("a", "", fmt.Sprint("cpus:", n))
	require.NoError(w.t, err)
	w.locked(func() { w.limit = n; assert.NoError(w.t, w.p.SetQuota(q)) })
}

func (w *world) step() {
	id := offer.AgentID(fmt.Sprint("m", w.rng.IntN(3)))
	switch w.rng.IntN(12) {
	case 0, 1:
		w.setAgent(id, 1+w.rng.IntN(5))
	case 2:
		w.locked(func() {
			_, has := w.agents[id]
			delete(w.agents, id)
			assert.Equal(w.t, has, w.p.RemoveAgent(id) == nil)
			for _, j := range w.jobs {
				if has && slices.Contains(j.on, id) {
					assert.Error(w.t, j.ctx.Err(), "job %s has lost %s", j.ID, id)
				}
			}
		})
	case 3:
		w.setLimit(1 + w.rng.IntN(8))
		require.NoError(w.t, w.p.SetWeights(role.Weight{Role: "b", Weight: float64(1 + w.rng.IntN(3))}))
	case 4:
		if len(w.jobs) > 0 {
			w.jobs[w.rng.IntN(len(w.jobs))].cancel()
		}
	case 5, 6, 7:
		time.Sleep(time.Duration(w.rng.IntN(6)) * time.Second)
	default:
		w.submit()
	}
}

// check runs when all goroutines wait.
func (w *world) check() {
	w.mu.Lock()
	defer w.mu.Unlock()
	open := 0
	for _, j := range w.jobs {
		if j.returned {
			continue
		}
		open++
		if j.ctx != nil {
			if stop := (pool.StopError{}); errors.As(context.Cause(j.ctx), &stop) {
				require.NotZero(w.t, w.cfg.Reclaim)
				require.NotEqual(w.t, j.ID, stop.For)
			}
			continue
		}
		room := 0
		for id := range maps.Keys(w.agents) {
			room += max(w.agents[id]-w.used[id], 0) / j.cpus
		}
		fits := room >= j.Count && (j.Role != "a" || w.held["a"]+j.Count*j.cpus <= w.limit)
		require.False(w.t, fits && w.cfg.Behind == queue.Pass && w.cfg.Reclaim == 0, "job %s fits, but %s", j.ID, w.p.Explain(j.ID))
	}
	require.Len(w.t, w.p.Jobs(), open)
	for _, r := range []role.Name{"a", "b", "c"} {
		require.Equal(w.t, resource.Whole(int64(w.held[r])), w.p.Held(r).Get("cpus"), "role %s holds what its functions use", r)
	}
}

// synctest.Test also fails if a goroutine is left.
func TestRandomHistories(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 2000, 10)) {
		synctest.Test(t, func(t *testing.T) {
			w := &world{t: t, rng: rand.New(rand.NewPCG(seed, 0)), agents: map[offer.AgentID]int{}, used: map[offer.AgentID]int{}, held: map[role.Name]int{}}
			w.cfg = queue.Config{Behind: queue.Behind(seed % 3)}
			if seed%2 == 1 {
				w.cfg.Reclaim, w.cfg.MinRun = queue.ForShares|queue.ForPriority, time.Duration(w.rng.IntN(2))*4*time.Second
			}
			w.p, _ = pool.New(w.cfg)
			defer func() {
				for _, j := range w.jobs {
					j.cancel()
				}
				time.Sleep(time.Minute)
			}()
			w.setLimit(4)
			for range 80 {
				w.step()
				synctest.Wait()
				w.check()
			}
			w.setAgent("m0", 6)
			synctest.Wait()
			w.setLimit(6)
			time.Sleep(time.Hour)
			w.check()
			require.Empty(t, w.p.Jobs(), "every job fits now, so all have ended")
		})
		require.False(t, t.Failed(), "seed %d", seed)
	}
}

func TestBusyRolesGetTheirWeights(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(t, queue.Config{Weights: []role.Weight{{Role: "a", Weight: 3}}}, 8)
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Minute)
		defer cancel()
		runs := map[role.Name]*atomic.Int64{"a": {}, "b": {}}
		var all sync.WaitGroup
		for i := range 60 {
			r := role.Name("abb"[i%3:][:1])
			all.Go(func() {
				for ctx.Err() == nil {
					_ = p.Do(ctx, queue.Job{Role: r, Needs: cpus(1)}, func(context.Context, queue.Start) error {
						runs[r].Add(1)
						time.Sleep(time.Minute)
						return nil
					})
				}
			})
		}
		all.Wait()
		require.InDelta(t, 600, runs["a"].Load(), 15)
		require.InDelta(t, 200, runs["b"].Load(), 15)
	})
}

// The pool wakes up by itself, at the end of maintenance and of MinRun.
func TestTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		p := newPool(t, queue.Config{Reclaim: queue.ForPriority, MinRun: 10 * time.Minute}, 1)
		require.NoError(t, p.SetWindow("m", offer.Window{Start: offer.Time(began.UnixNano()), Duration: time.Hour}))
		var log []string
		f := func(ctx context.Context, s queue.Start) error {
			log = append(log, fmt.Sprint(time.Since(began), " ", s.Job))
			select {
			case <-ctx.Done():
				assert.Equal(t, pool.StopError{For: "high"}, context.Cause(ctx))
				time.Sleep(time.Minute)
			case <-time.After(time.Hour):
			}
			return ctx.Err()
		}
		time.AfterFunc(61*time.Minute, func() { _ = p.Do(t.Context(), queue.Job{ID: "high", Role: "r", Needs: cpus(1), Priority: 1}, f) })
		require.NoError(t, p.Do(t.Context(), queue.Job{ID: "low", Role: "r", Needs: cpus(1), Takes: time.Minute}, f))
		require.Equal(t, []string{"1h0m0s low", "1h11m0s high", "2h11m0s low"}, log)
	})
}

func TestRefusedCalls(t *testing.T) {
	_, err := pool.New(queue.Config{Behind: 9})
	require.ErrorIs(t, err, queue.ErrConfig)
	p, job := newPool(t, queue.Config{}, 2), queue.Job{ID: "x", Role: "r", Needs: cpus(1)}
	never := func(context.Context, queue.Start) error { t.Error("the function runs"); return nil }
	require.ErrorIs(t, p.Do(t.Context(), job, nil), queue.ErrJob)
	require.ErrorIs(t, p.Do(t.Context(), queue.Job{}, never), queue.ErrJob)
	ended, cancel := context.WithCancelCause(t.Context())
	cancel(errOwn)
	require.ErrorIs(t, p.Do(ended, job, never), context.Canceled)
	require.ErrorIs(t, p.Do(ended, job, never), errOwn)
	require.NoError(t, p.Do(t.Context(), job, func(ctx context.Context, _ queue.Start) error {
		require.ErrorIs(t, p.Do(ctx, job, never), queue.ErrJobExists)
		require.NoError(t, p.RemoveAgent("m"))
		require.ErrorIs(t, context.Cause(ctx), pool.ErrAgentRemoved)
		require.Error(t, p.AddAgent(offer.AgentSpec{ID: "m", Total: cpus(1), Used: []offer.Use{{}}}))
		require.Equal(t, queue.Runs, p.Why("x").Cause)
		return nil
	}))
	require.Empty(t, p.Jobs())
}

// BenchmarkDo runs empty jobs of 10 roles from 1,000 goroutines, on 64 cpus.
func BenchmarkDo(b *testing.B) {
	p, needs := newPool(b, queue.Config{}, 64), cpus(1)
	var done atomic.Int64
	var all sync.WaitGroup
	for i := range 1000 {
		j := queue.Job{Role: role.Name(fmt.Sprint("team-", i%10)), Needs: needs}
		all.Go(func() {
			for done.Add(1) <= int64(b.N) {
				_ = p.Do(b.Context(), j, func(context.Context, queue.Start) error { return nil })
			}
		})
	}
	all.Wait()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "jobs/s")
}
