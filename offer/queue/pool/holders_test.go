package pool_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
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
)

// server is a random history of Submit, Next, Wait, Finish, Requeue and Cancel, with restarts. Several calls run at a time.
// Its books have only what the callers have seen.
type server struct {
	t    *testing.T
	cfg  queue.Config
	p    *pool.Pool
	rng  *rand.Rand
	ctx  context.Context // of the calls that wait; a restart ends it
	stop context.CancelFunc
	all  sync.WaitGroup
	seen map[string]int // events, to show that the histories have them

	mu       sync.Mutex
	present  map[offer.AgentID]bool
	asks     map[offer.AgentID]int
	requests map[queue.JobID]*request // those that have not ended; their ids are used again
	holds    []*hold                  // starts that were not reported yet
	reported []queue.Start
}

const machineCPUs = 4

var machineIDs = []offer.AgentID{"m0", "m1", "m2"}

type request struct {
	queue.Job // Data is the request
	cpus      int
	cancelled bool
	awaited   bool // a call of Wait has not returned
	attempts  int
	run       *run
}

type run struct {
	on             []offer.AgentID
	taken          map[int]bool // members
	open           int          // members that were not reported yet
	requeued, lost bool
}

type hold struct {
	queue.Start
	*request
	members int
}

func (w *server) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *server) submit(id queue.JobID) func() {
	r := w.rng
	k := &request{cpus: 1 + r.IntN(3)}
	k.Job = queue.Job{ID: id, Role: role.Name("abc"[r.IntN(3):][:1]), Needs: cpus(k.cpus), Count: 1 + r.IntN(8)/3, Priority: r.IntN(3), Data: k}
	if r.IntN(4) == 0 {
		k.Key = "key"
	}
	w.requests[id] = k
	return func() { assert.NoError(w.t, w.p.Submit(k.Job)) }
}

// take books a start that a call has returned.
func (w *server) take(s queue.Start, members int) {
	k := s.Data.(*request)
	if !assert.Same(w.t, w.requests[s.Job], k, "job %s runs after its end", s.Job) {
		return
	}
	if k.run == nil {
		assert.Greater(w.t, s.Attempt, k.attempts)
		k.attempts, k.run = s.Attempt, &run{on: s.On, taken: map[int]bool{}, open: k.Count}
	}
	assert.Equal(w.t, k.attempts, s.Attempt, "job %s runs twice at a time", s.Job)
	assert.False(w.t, k.run.taken[s.Member], "member %d of job %s is handed out twice", s.Member, s.Job)
	k.run.taken[s.Member] = true
	w.holds = append(w.holds, &hold{s, k, members})
}

func (w *server) next(id offer.AgentID) func() {
	ctx, cancel := context.WithTimeout(w.ctx, time.Duration(1+w.rng.IntN(20))*time.Second)
	w.asks[id]++
	return func() {
		defer cancel()
		s, err := w.p.Next(ctx, id)
		w.locked(func() {
			if w.asks[id]--; err == nil {
				assert.Equal(w.t, id, s.On[s.Member])
				w.take(s, 1)
			} else {
				assert.True(w.t, ctx.Err() != nil || errors.Is(err, pool.ErrAgentRemoved), "%v", err)
			}
		})
	}
}

func (w *server) wait(k *request) func() {
	ctx, cancel := context.WithTimeout(w.ctx, time.Duration(1+w.rng.IntN(20))*time.Second)
	k.awaited = true
	return func() {
		defer cancel()
		s, err := w.p.Wait(ctx, k.ID)
		w.locked(func() {
			if k.awaited = false; err == nil {
				w.take(s, k.Count)
			} else {
				assert.True(w.t, ctx.Err() != nil || k.cancelled && errors.Is(err, queue.ErrUnknownJob), "%v", err)
			}
		})
	}
}

// report books the end of a hold, and returns the call that tells the pool.
func (w *server) report(h *hold, requeue bool) func() {
	w.holds = slices.DeleteFunc(w.holds, func(other *hold) bool { return other == h })
	r := h.run
	r.open, r.requeued = r.open-h.members, r.requeued || requeue
	if r.open == 0 {
		if h.run = nil; !r.requeued || h.cancelled {
			delete(w.requests, h.ID)
		}
	}
	return func() {
		if requeue {
			assert.NoError(w.t, w.p.Requeue(h.Start))
		} else {
			assert.NoError(w.t, w.p.Finish(h.Start))
		}
		w.locked(func() { w.reported = append(w.reported, h.Start) })
	}
}

// reportAgain sends a late report. The check of the books then shows that it has changed nothing.
func (w *server) reportAgain() func() {
	s, call := w.reported[w.rng.IntN(len(w.reported))], []func(queue.Start) error{w.p.Finish, w.p.Requeue}[w.rng.IntN(2)]
	if k := w.requests[s.Job]; k != nil && k != s.Data && k.attempts == s.Attempt && k.run != nil {
		w.seen["a late report that matches a later job"]++
	}
	return func() {
		err := call(s)
		assert.True(w.t, errors.Is(err, queue.ErrOldAttempt) || errors.Is(err, queue.ErrUnknownJob), "a late report of %+v: %v", s.Job, err)
		assert.Error(w.t, w.p.Context(s).Err())
	}
}

func (w *server) toggle(id offer.AgentID) {
	if w.present[id] = !w.present[id]; w.present[id] {
		require.NoError(w.t, w.p.AddAgent(offer.AgentSpec{ID: id, Total: cpus(machineCPUs)}))
		return
	}
	require.NoError(w.t, w.p.RemoveAgent(id))
	for _, h := range w.holds {
		if w.cfg.Pull && h.members == 1 && h.On[h.Member] == id || h.members == h.Count && slices.Contains(h.On, id) {
			h.run.lost = true
		}
	}
}

// restart moves all jobs into a new pool. The holders keep their starts, and the server takes the other running jobs.
func (w *server) restart() {
	for _, id := range machineIDs {
		if !w.present[id] {
			w.locked(func() { w.toggle(id) })
		}
	}
	w.stop()
	w.all.Wait()
	jobs := w.p.Jobs()
	time.Sleep(time.Millisecond)
	w.open()
	require.NoError(w.t, w.p.RestoreStatus(jobs...))
	for _, st := range jobs {
		k := w.requests[st.Job.ID]
		switch {
		case st.State == queue.Waiting:
			continue
		case k.run == nil:
			w.wait(k)()
		default:
			k.run.lost = st.Ending == queue.Interrupted
		}
		w.seen["a restored job that runs"]++
	}
}

func (w *server) open() {
	w.p, _ = pool.New(w.cfg)
	w.ctx, w.stop = context.WithCancel(w.t.Context())
	clear(w.present)
	for _, id := range machineIDs {
		w.toggle(id)
	}
}

// step returns calls that are to run at the same time. No two of them name the same job, but for late reports.
func (w *server) step() (calls []func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r, named := w.rng, map[queue.JobID]bool{}
	if r.IntN(8) == 0 {
		w.toggle(machineIDs[r.IntN(len(machineIDs))])
		return nil
	}
	for range 1 + r.IntN(5) {
		id, kind := queue.JobID(fmt.Sprint(r.IntN(8))), r.IntN(12)
		switch k := w.requests[id]; {
		case kind < 4 && w.cfg.Pull:
			calls = append(calls, w.next(machineIDs[r.IntN(len(machineIDs))]))
		case kind == 4 && len(w.reported) > 0:
			calls = append(calls, w.reportAgain())
		case kind > 8 && len(w.holds) > 0:
			h := w.holds[r.IntN(len(w.holds))]
			calls, named[h.ID] = append(calls, w.report(h, r.IntN(4) == 0)), true
		case named[id]:
		case k == nil:
			calls, named[id] = append(calls, w.submit(id)), true
		case kind == 5 && !k.cancelled && r.IntN(2) == 0:
			k.cancelled, named[id] = true, true
			calls = append(calls, func() { assert.NoError(w.t, w.p.Cancel(id)) })
			return calls // a report in the same step could end the job first
		case !w.cfg.Pull && k.run == nil && !k.awaited:
			calls, named[id] = append(calls, w.wait(k)), true
		}
	}
	return calls
}

// check runs when all goroutines wait.
func (w *server) check() {
	w.mu.Lock()
	defer w.mu.Unlock()
	status, used, keys := map[queue.JobID]queue.Status{}, map[offer.AgentID]int{}, 0
	for _, st := range w.p.Jobs() {
		status[st.Job.ID] = st
	}
	for id, k := range w.requests {
		if k.cancelled && k.run == nil {
			require.False(w.t, k.awaited, "Wait still waits for the cancelled job %s", id)
			delete(w.requests, id)
			continue
		}
		st := status[id]
		require.Same(w.t, k, st.Job.Data, "job %s", id)
		if k.run != nil {
			require.Equal(w.t, []any{k.attempts, k.run.on}, []any{st.Attempt, st.On}, "job %s holds its room until all members are reported", id)
			require.True(w.t, k.run.taken[-1] || len(k.run.taken) == k.Count, "each member of job %s has a holder", id)
		} else if st.State != queue.Waiting {
			require.False(w.t, w.cfg.Pull || k.awaited, "job %s runs, and nobody was told", id)
			require.Equal(w.t, queue.Running, st.State, "job %s has no holder, so nobody would end its stop", id)
			require.False(w.t, slices.ContainsFunc(st.On, func(on offer.AgentID) bool { return !w.present[on] }), "job %s has no holder and no agent", id)
		}
		for _, on := range st.On {
			used[on] += k.cpus
		}
		if k.Key != "" && st.State != queue.Waiting {
			keys++
		}
	}
	require.Len(w.t, status, len(w.requests))
	require.LessOrEqual(w.t, keys, 1)
	w.checkAgents(used)
	for _, h := range w.holds {
		w.checkContext(h, status[h.ID])
	}
}

func (w *server) checkAgents(used map[offer.AgentID]int) {
	listed := map[offer.AgentID]bool{}
	for _, a := range w.p.Agents() {
		listed[a.Agent.ID] = true
		require.Equal(w.t, resource.Whole(int64(used[a.Agent.ID])), a.Used.Get("cpus"))
	}
	for _, id := range machineIDs {
		require.Equal(w.t, w.present[id], listed[id], "agent %s", id)
		require.LessOrEqual(w.t, used[id], machineCPUs)
		require.True(w.t, w.present[id] || w.asks[id] == 0, "Next still waits for %s", id)
	}
}

func (w *server) checkContext(h *hold, st queue.Status) {
	cause := context.Cause(w.p.Context(h.Start))
	switch stop := (pool.StopError{}); {
	case cause == nil:
		require.False(w.t, h.run.lost || h.run.requeued || h.cancelled || st.State == queue.Stopping, "the holder of job %s is not told to give up", h.ID)
	case errors.As(cause, &stop):
		require.NotZero(w.t, w.cfg.Reclaim)
		w.seen["a stop"]++
	case errors.Is(cause, pool.ErrAgentRemoved):
		require.True(w.t, h.run.lost, "job %s has lost no member", h.ID)
		w.seen["a lost agent"]++
	default:
		require.ErrorIs(w.t, cause, context.Canceled)
		require.True(w.t, h.run.requeued || h.cancelled, "job %s: %v", h.ID, cause)
		w.seen[fmt.Sprint("cancelled: ", h.cancelled)]++
	}
}

func (w *server) run(calls []func()) {
	w.rng.Shuffle(len(calls), func(i, j int) { calls[i], calls[j] = calls[j], calls[i] })
	for _, call := range calls {
		w.all.Go(call)
	}
	synctest.Wait()
	w.check()
}

// drain serves all jobs, on enough agents.
func (w *server) drain() {
	require.NoError(w.t, w.p.AddAgent(offer.AgentSpec{ID: "large", Total: cpus(100)}))
	synctest.Wait()
	for round := 0; len(w.requests) > 0; round++ {
		require.Less(w.t, round, 100, "jobs wait for ever: %v", w.p.Jobs())
		var calls []func()
		w.locked(func() {
			for _, k := range w.requests {
				if !w.cfg.Pull && k.run == nil && !k.awaited {
					calls = append(calls, w.wait(k))
				}
			}
			for len(w.holds) > 0 {
				calls = append(calls, w.report(w.holds[0], false))
			}
			for _, id := range append(machineIDs, "large") {
				for w.present["large"] = true; w.cfg.Pull && w.asks[id] < 3; {
					calls = append(calls, w.next(id))
				}
			}
		})
		w.run(calls)
	}
}

func TestHoldersOfStarts(t *testing.T) {
	const cases, mostSeeds = 6, 1000
	leastSeeds := long.Or(t, mostSeeds, 5)

	seen := map[string]int{}
	for played, seed := range slices.Collect(long.Seeds(t, mostSeeds)) {
		if played >= leastSeeds && len(seen) == cases { // a history depends on the order of goroutines, so a few can miss a rare case
			break
		}

		synctest.Test(t, func(t *testing.T) {
			w := &server{t: t, rng: rand.New(rand.NewPCG(seed, 2)), seen: seen,
				present: map[offer.AgentID]bool{}, asks: map[offer.AgentID]int{}, requests: map[queue.JobID]*request{}}
			w.cfg = queue.Config{Pull: seed%2 == 0, Behind: queue.Behind(seed % 3)}
			if seed%5 > 1 {
				w.cfg.Reclaim, w.cfg.MinRun = queue.ForShares|queue.ForPriority, time.Duration(w.rng.IntN(2))*4*time.Second
			}
			defer func() {
				if w.stop(); t.Failed() {
					t.Log("seed", seed)
				}
			}()
			w.open()
			for range 120 {
				switch n := w.rng.IntN(100); {
				case n == 0:
					w.restart()
				case n < 20:
					time.Sleep(time.Duration(w.rng.IntN(8)) * time.Second)
				}
				w.run(nil)
				w.run(w.step())
			}
			w.drain()
		})
		require.False(t, t.Failed())
	}
	require.Len(t, seen, cases, "%v", seen)
}
