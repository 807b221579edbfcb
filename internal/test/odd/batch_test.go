package odd_test

import (
	"math"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

func TestOddBatch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newBatchHistory(t)
		h.play(40, h.settle, []action{
			{14, h.submit},
			{1, h.cancel},
			{2, h.explain},
			{8, h.operate},
			{5, func() { h.finishTask(h.sim) }},
			{3, func() { h.sim.Advance(h.shortPause()) }},
			{1, func() { h.restartAgent(h.sim) }},
			{1, func() { h.failOver(h.sim) }},
		})
	})
}

type batchHistory struct {
	cluster
	sim       *offertest.Cluster
	scheduler *batch.Scheduler
	ids       jobIDs
}

func newBatchHistory(t *rapid.T) *batchHistory {
	h := &batchHistory{cluster: newCluster(newHistory(t))}
	h.sim = offertest.New(t, h.options...)
	h.limitSteps(h.sim)

	cfg := batch.Config{
		Now: h.sim.Now, Queue: h.queueConfig(), AtMostOnce: h.oneIn(6), MaxStarts: h.number(0, 2),
		AwaitUnreachable: h.duration(0, time.Minute), AwaitFunction: h.duration(0),
	}
	cfg.Queue.Pull, cfg.Queue.HalfLife = false, 0 // package batch refuses settings without an effect
	cfg.Queue.Reclaim &= queue.ForPriority
	if cfg.AtMostOnce || cfg.Queue.Reclaim == 0 {
		cfg.Queue.Reclaim, cfg.Queue.MinRun = 0, 0
	}
	if h.oneIn(4) {
		cfg.IsService = func(id queue.JobID) bool { return id[len(id)-1]%2 == 0 }
	}
	h.log("batch", cfg)
	scheduler, err := batch.New(cfg)
	h.must(err)
	h.scheduler = scheduler

	info := newScheduler(h.history, h.role()).info
	info.Roles = h.roles
	h.log("framework", info)
	h.sim.Scheduler(info, scheduler)
	return h
}

func (h *batchHistory) settle() {
	h.sim.Advance(200 * time.Millisecond)
	if h.t.Failed() {
		h.t.FailNow()
	}
}

func (h *batchHistory) submit() {
	job, task := h.job("", agentsIn(h.sim.Snapshot().Master)), h.task()
	job.Hold, job.Data, job.GPUShare = false, nil, 0 // package batch refuses them
	if job.Count <= fewTasks {                       // it may start, and each member is a simulated task
		job.Count = min(job.Count, 10)
	}

	switch h.IntN(8) {
	case 0:
		job.Needs = job.Needs.Add(batch.Port(usually[uint16](h.dice, 80, 0, math.MaxUint16)))
	case 1:
		job.Needs = job.Needs.Add(valid(h.asVolume(reservedFor(h.plainEntry("disk"), job.Role))))
	case 2:
		task.Executor = &msg.ExecutorInfo{ID: "executor", Command: task.Command, Resources: h.executorNeeds()}
		task.Command = nil
	}

	for range pick(h.dice, 1, 1, 3) {
		job.ID = h.ids.next()
		h.log("submit", job, task.MaxCompletion, task.Kill, task.Executor)
		h.accepted(h.scheduler.Submit(job, task))
	}
}

func (h *batchHistory) executorNeeds() resource.Resources {
	return usually(h.dice, resource.MustParse("cpus:0.1;mem:32"), resource.Resources{}, h.needs())
}

func (h *batchHistory) cancel() {
	id := h.ids.any(h.dice)
	h.log("cancel", id)
	h.accepted(h.scheduler.Cancel(id))
}

func (h *batchHistory) explain() {
	id := h.ids.any(h.dice)
	h.log("explain", id)
	h.scheduler.Explain(id)
	h.scheduler.Why(id)
}

func (h *batchHistory) operate() {
	call := h.change(h.sim.Snapshot().Master, h.sim.Now())
	if _, endsAllWork := call.(msg.TeardownFramework); endsAllWork {
		call = msg.GetWaiting{}
	}

	h.log("operator", reflect.TypeOf(call), call)
	h.accepted(h.sim.Operate(call))
}
