package odd_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
)

// The pool's timer follows the queue's deadlines, which TestOddQueue checks. If it spun, the bubble's clock would stop, and the test hang.
func TestOddPool(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { rapid.SyncTest(t, playPool) })
}

func playPool(t *rapid.T) {
	h := newPoolHistory(t)
	h.play(60, h.settle, []action{
		{8, h.do},
		{6, h.submit},
		{6, h.endStart},
		{5, func() { time.Sleep(h.pause()) }},
		{2, h.addOrUpdateAgent},
		{2, h.setQuotaAndWeights},
		{2, h.planMaintenance},
		{2, h.askQuestions},
		{1, h.removeAgent},
		{1, h.update},
		{1, h.cancel},
	})
}

type poolHistory struct {
	*history
	pool    *pool.Pool
	pulls   bool
	ids     jobIDs
	results chan waitResult // of the calls that wait
	starts  []queue.Start
}

// A waitResult has no start if it comes from Do.
type waitResult struct {
	start queue.Start
	err   error
}

func newPoolHistory(t *rapid.T) *poolHistory {
	h := &poolHistory{history: newHistory(t), results: make(chan waitResult)}

	cfg := h.queueConfig()
	cfg.MaxJobs = h.number(0, 0, 10)
	h.log("new", cfg)
	p, err := pool.New(cfg)
	h.must(err)
	h.pool = p
	h.pulls = cfg.Pull

	for range 1 + h.IntN(4) {
		h.addOrUpdateAgent()
	}
	return h
}

// await runs a call that waits on its own goroutine. The call must return when the test ends, or the bubble reports a deadlock.
func (h *poolHistory) await(call func(context.Context) (queue.Start, error)) {
	test := h.t.Context()
	ctx, cancel := context.WithTimeout(test, h.duration(time.Minute, 24*time.Hour))
	go func() {
		defer cancel()
		start, err := call(ctx)

		select {
		case h.results <- waitResult{start, err}:
		case <-test.Done():
		}
	}()
}

func (h *poolHistory) settle() {
	if h.pulls {
		id := h.agent()
		h.log("next", id)
		h.await(func(ctx context.Context) (queue.Start, error) { return h.pool.Next(ctx, id) })
	}

	for {
		synctest.Wait()
		select {
		case r := <-h.results:
			if h.accepted(r.err) && r.start.Job != "" {
				h.starts = append(h.starts, r.start)
			}
		default:
			h.log("time", time.Now())
			return
		}
	}
}

func (h *poolHistory) do() {
	job, runTime := h.job(pick(h.dice, "", h.ids.next()), agentIDs), h.duration(time.Second, time.Hour)
	work := func(ctx context.Context, _ queue.Start) error {
		select {
		case <-time.After(runTime):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	h.log("do", job, runTime)
	h.await(func(ctx context.Context) (queue.Start, error) { return queue.Start{}, h.pool.Do(ctx, job, work) })
}

func (h *poolHistory) submit() {
	job := h.job(h.ids.next(), agentIDs)
	h.log("submit", job)
	if h.accepted(h.pool.Submit(job)) {
		h.await(func(ctx context.Context) (queue.Start, error) { return h.pool.Wait(ctx, job.ID) })
	}
}

func (h *poolHistory) endStart() {
	start, found := takeOne(h.dice, &h.starts)
	switch {
	case !found:
	case h.oneIn(4):
		h.log("requeue", start.Job, start.Member)
		h.accepted(h.pool.Requeue(start))
	default:
		h.log("finish", start.Job, start.Member)
		h.accepted(h.pool.Finish(start))
	}
}

func (h *poolHistory) update() {
	job := h.job(h.ids.any(h.dice), agentIDs)
	h.log("update", job)
	h.accepted(h.pool.Update(job))
}

func (h *poolHistory) cancel() {
	id := h.ids.any(h.dice)
	h.log("cancel", id)
	h.accepted(h.pool.Cancel(id))
}

func (h *poolHistory) addOrUpdateAgent() {
	spec := h.queueAgent(goTime())
	h.log("add or update agent", spec)
	if !h.accepted(h.pool.AddAgent(spec)) {
		h.accepted(h.pool.UpdateAgent(spec.ID, spec.Total))
	}
}

func (h *poolHistory) removeAgent() {
	id := h.agent()
	h.log("remove agent", id)
	h.accepted(h.pool.RemoveAgent(id))
}

func (h *poolHistory) planMaintenance() {
	id, window := h.agent(), h.window(goTime())
	h.log("maintenance", id, window)
	h.accepted(h.pool.SetWindow(id, window))
}

func (h *poolHistory) setQuotaAndWeights() {
	quota, weights := h.quota(), h.weights()
	h.log("quota and weights", quota, weights)
	h.accepted(h.pool.SetQuota(quota...))
	h.accepted(h.pool.SetWeights(weights...))
}

func (h *poolHistory) askQuestions() {
	id := h.ids.any(h.dice)
	h.log("questions", id)
	h.pool.Explain(id)
	h.pool.Jobs()
	h.pool.Agents()
	h.pool.Roles()
	h.pool.PastUse()
}
