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
	"github.com/proffer-go/proffer/role/quota"
)

// farm is a random history with devices, keys, holds, updates and asks. Its books have only what functions and callers
// of Next have seen.
type farm struct {
	t   *testing.T
	cfg queue.Config
	p   *pool.Pool
	rng *rand.Rand
	ctx context.Context
	all sync.WaitGroup

	mu       sync.Mutex
	machines []*machine
	tasks    []*task
	keys     map[string]int           // functions that run
	given    map[string][]queue.Start // to functions, for each member
	taken    map[string][]queue.Start // from Next, likewise
}

// machine keeps its size when it is removed. Amounts of gpus are thousandths.
type machine struct {
	id                 offer.AgentID
	present            bool
	removals           int
	cpus, gpus         int
	usedCPUs, usedGPUs int
	devices            map[int]int
	asks               []*ask // those that have not returned
}

type ask struct{ cancel context.CancelFunc }

type task struct {
	queue.Job  // after the latest Update
	cpus, gpus int
	cancel     context.CancelFunc
	start      *queue.Start // of the function that runs
	returned   bool
}

func (w *farm) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *farm) machine(id offer.AgentID) *machine { return w.machines[id[0]-'0'] }

func memberName(s queue.Start, on offer.AgentID) string {
	return fmt.Sprint(s.Job, " attempt ", s.Attempt, ", member ", s.Member, " on ", on)
}

// draw sets all fields of a job but its id.
func (w *farm) draw(k *task) {
	r := w.rng
	k.cpus, k.gpus = 1+r.IntN(3), []int{0, 300, 500, 1000, 1000, 2000}[r.IntN(6)]
	k.Job = queue.Job{ID: k.ID, Role: role.Name("abc"[r.IntN(3):][:1]), Needs: cpus(k.cpus), Count: 1 + r.IntN(7)/3, Priority: r.IntN(3), Hold: r.IntN(8) == 0}
	if k.gpus >= 1000 {
		k.Needs = k.Needs.Add(resource.MustParse(fmt.Sprint("gpus:", k.gpus/1000)))
	} else {
		k.GPUShare = float64(k.gpus) / 1000
	}
	if r.IntN(4) == 0 {
		k.KeyLimit = 1 + r.IntN(2)
		k.Key = fmt.Sprint("at most ", k.KeyLimit)
	}
}

// newTask returns a call of Do. Its function is slow to stop, so that agents come back while it runs.
func (w *farm) newTask() func() {
	k := &task{Job: queue.Job{ID: queue.JobID(fmt.Sprint(len(w.tasks)))}}
	w.draw(k)
	runs, stopsIn := time.Duration(w.rng.IntN(40))*time.Second, time.Duration(w.rng.IntN(3))*10*time.Second
	ctx, cancel := context.WithCancel(w.ctx)
	k.cancel, w.tasks = cancel, append(w.tasks, k)
	return func() {
		err := w.p.Do(ctx, k.Job, func(ctx context.Context, s queue.Start) error {
			w.locked(func() { w.enter(k, s) })
			defer w.locked(func() { w.book(k, -1); k.start = nil })
			select {
			case <-ctx.Done():
				time.Sleep(stopsIn)
			case <-time.After(runs):
			}
			return ctx.Err()
		})
		assert.True(w.t, err == nil || ctx.Err() != nil, "job %s: %v", k.ID, err)
		w.locked(func() { k.returned = true })
	}
}

func (w *farm) enter(k *task, s queue.Start) {
	k.start = &s
	w.book(k, 1)
	assert.False(w.t, k.Hold, "job %s starts on hold", k.ID)
	assert.Len(w.t, s.On, k.Count)
	assert.True(w.t, k.Key == "" || w.keys[k.Key] <= k.KeyLimit, "job %s exceeds its key", k.ID)
	for i, id := range s.On {
		m := w.machine(id)
		assert.LessOrEqual(w.t, m.usedCPUs, m.cpus, "job %s overbooks the cpus of %s", k.ID, id)
		if k.gpus > 0 {
			assert.LessOrEqual(w.t, m.usedGPUs, m.gpus, "job %s overbooks the gpus of %s", k.ID, id)
			for _, n := range s.Devices[i] {
				assert.Less(w.t, n*1000, m.gpus, "job %s gets a device that %s lacks", k.ID, id)
				assert.LessOrEqual(w.t, m.devices[n], 1000, "job %s overbooks device %d of %s", k.ID, n, id)
			}
		}
		if w.cfg.Pull {
			own := s
			own.Member = i
			w.given[memberName(own, id)] = append(w.given[memberName(own, id)], own)
		}
	}
}

func (w *farm) book(k *task, n int) {
	w.keys[k.Key] += n
	for i, id := range k.start.On {
		m := w.machine(id)
		m.usedCPUs, m.usedGPUs = m.usedCPUs+n*k.cpus, m.usedGPUs+n*k.gpus
		if k.gpus > 0 {
			for _, device := range k.start.Devices[i] {
				m.devices[device] += n * min(k.gpus, 1000)
			}
		}
	}
}

// newAsk returns a call of Next. Its timeout is in whole seconds, like the run times, so they often end together.
func (w *farm) newAsk(m *machine) func() {
	if !w.cfg.Pull {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(w.ctx, time.Duration(1+w.rng.IntN(60))*time.Second)
	a, present, removals := &ask{cancel}, m.present, m.removals
	m.asks = append(m.asks, a)
	return func() {
		defer cancel()
		s, err := w.p.Next(ctx, m.id)
		w.locked(func() {
			m.asks = slices.DeleteFunc(m.asks, func(b *ask) bool { return a == b })
			switch {
			case err == nil:
				w.taken[memberName(s, m.id)] = append(w.taken[memberName(s, m.id)], s)
			case errors.Is(err, pool.ErrAgentRemoved):
				assert.True(w.t, !present || m.removals > removals, "%s was not removed", m.id)
			default:
				assert.Equal(w.t, ctx.Err(), err)
			}
		})
	}
}

func (w *farm) resize(m *machine, cpus, gpus int) {
	m.cpus, m.gpus = cpus, 1000*gpus
	total := resource.MustParse(fmt.Sprintf("cpus:%d;gpus:%d", cpus, gpus))
	if m.present {
		assert.NoError(w.t, w.p.UpdateAgent(m.id, total))
	} else {
		assert.NoError(w.t, w.p.AddAgent(offer.AgentSpec{ID: m.id, Total: total}))
	}
	m.present = true
}

func (w *farm) remove(m *machine) {
	assert.Equal(w.t, m.present, w.p.RemoveAgent(m.id) == nil)
	m.present, m.removals = false, m.removals+1
}

func (w *farm) update(k *task) {
	changed := *k
	if k.start == nil {
		w.draw(&changed)
	} else {
		changed.Count++
		assert.ErrorIs(w.t, w.p.Update(changed.Job), queue.ErrJob)
		changed.Count, changed.Priority, changed.Hold = k.Count, w.rng.IntN(3), w.rng.IntN(4) == 0
	}
	if err := w.p.Update(changed.Job); k.returned {
		assert.ErrorIs(w.t, err, queue.ErrUnknownJob)
	} else if assert.NoError(w.t, err) {
		*k = changed
	}
}

// step returns calls that are to run at the same time.
func (w *farm) step() []func() {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.rng
	m, recent := w.machines[r.IntN(len(w.machines))], &task{cancel: func() {}, returned: true}
	if n := len(w.tasks); n > 0 {
		recent = w.tasks[n-1-r.IntN(min(n, 8))]
	}
	switch r.IntN(16) {
	case 0, 1:
		w.resize(m, 2+r.IntN(7), r.IntN(5))
	case 2:
		if m.present {
			w.remove(m)
			w.resize(m, m.cpus, r.IntN(5))
		}
	case 3:
		return []func(){w.newAsk(m), func() { w.locked(func() { w.remove(m) }) }}
	case 4:
		return []func(){w.newAsk(m), recent.cancel}
	case 5:
		if len(m.asks) > 0 {
			return []func(){m.asks[0].cancel, w.newTask()}
		}
	case 6, 7:
		if recent.ID != "" {
			w.update(recent)
		}
	case 8, 9, 10:
		return []func(){w.newAsk(m), w.newAsk(m), w.newAsk(w.machines[r.IntN(len(w.machines))])}
	case 11, 12, 13:
		return []func(){w.newTask()}
	default:
		wait := time.Duration(r.IntN(8)) * time.Second
		w.mu.Unlock()
		time.Sleep(wait)
		w.mu.Lock()
	}
	return nil
}

// check runs when all goroutines wait.
func (w *farm) check() {
	w.mu.Lock()
	defer w.mu.Unlock()
	require.Equal(w.t, w.given, w.taken, "Next returns the starts that the functions get")
	clear(w.given)
	clear(w.taken)
	for _, m := range w.machines {
		require.True(w.t, m.present || len(m.asks) == 0, "Next still waits for %s", m.id)
	}
	status, want, got := map[queue.JobID]queue.Status{}, map[role.Name][2]int{}, map[role.Name][2]int{}
	for _, st := range w.p.Jobs() {
		status[st.Job.ID] = st
	}
	for _, k := range w.tasks {
		st, known := status[k.ID]
		if require.Equal(w.t, k.returned, !known, "job %s", k.ID); !known {
			continue
		}
		require.Equal(w.t, []any{k.Role, k.Priority, k.Hold, k.Key}, []any{st.Job.Role, st.Job.Priority, st.Job.Hold, st.Job.Key}, "job %s", k.ID)
		counts := want[k.Role]
		if k.start != nil {
			counts[1]++
			saved := queue.Start{Job: k.ID, On: st.On, Attempt: st.Attempt, Devices: st.Devices, Submission: st.Submission}
			require.Equal(w.t, *k.start, saved)
		} else {
			counts[0]++
			require.False(w.t, w.mustStart(k), "job %s fits, but %s", k.ID, w.p.Explain(k.ID))
		}
		want[k.Role] = counts
	}
	for _, r := range w.p.Roles() {
		got[r.Role] = [2]int{r.Waiting, r.Running}
	}
	require.Equal(w.t, want, got)
}

// mustStart judges only the simple cases.
func (w *farm) mustStart(k *task) bool {
	if w.cfg.Behind != queue.Pass || w.cfg.Reclaim != 0 || k.Hold || k.Key != "" || k.gpus > 0 {
		return false
	}
	room := 0
	for _, m := range w.machines {
		if n := max(m.cpus-m.usedCPUs, 0) / k.cpus; w.cfg.Pull {
			room += min(n, len(m.asks))
		} else if m.present {
			room += n
		}
	}
	return room >= k.Count
}

func TestFunctionsNeverOverbookAndNextAgrees(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 300, 3)) {
		synctest.Test(t, func(t *testing.T) {
			w := &farm{t: t, rng: rand.New(rand.NewPCG(seed, 1)), keys: map[string]int{}, given: map[string][]queue.Start{}, taken: map[string][]queue.Start{}}
			w.cfg = queue.Config{Pull: seed%2 == 0, Behind: queue.Behind(seed % 3), Fill: queue.Fill(w.rng.IntN(3))}
			if seed%5 > 1 {
				q, _ := quota.Parse("a", "gpus:2", "")
				w.cfg.Reclaim, w.cfg.Quota = queue.ForGuarantees|queue.ForShares|queue.ForPriority, []quota.Config{q}
				w.cfg.MinRun = time.Duration(w.rng.IntN(2)) * 4 * time.Second
			}
			w.p, _ = pool.New(w.cfg)
			ctx, cancel := context.WithCancel(t.Context())
			w.ctx = ctx
			defer w.all.Wait()
			defer cancel()
			for i := range 3 {
				w.machines = append(w.machines, &machine{id: offer.AgentID(fmt.Sprint(i)), devices: map[int]int{}})
				w.resize(w.machines[i], 6, 2)
			}
			defer func() {
				if t.Failed() {
					t.Log("seed", seed)
				}
			}()
			for range 150 {
				calls := w.step()
				w.rng.Shuffle(len(calls), func(i, j int) { calls[i], calls[j] = calls[j], calls[i] })
				for _, call := range calls {
					w.all.Go(call)
				}
				synctest.Wait()
				w.check()
			}
			cancel()
			w.all.Wait()
			w.check()
			require.Empty(t, w.p.Jobs())
		})
		require.False(t, t.Failed())
	}
}
