package odd_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

func TestOddQueue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newQueueHistory(t)
		h.play(100, h.settle, []action{
			{13, h.submit},
			{6, h.endJob},
			{5, func() { h.now = h.now.Add(h.longPause()) }},
			{3, h.askQuestions},
			{2, h.addOrUpdateAgent},
			{2, h.setQuota},
			{2, h.setWeights},
			{2, h.planMaintenance},
			{1, h.removeAgent},
			{1, h.update},
			{1, h.restore},
			{1, h.setPastUse},
			{1, h.setDeviceActive},
			{1, h.fork},
			{1, h.restart},
		})
	})
}

func (d *dice) queueConfig() queue.Config {
	return queue.Config{
		Fill:     queue.Fill(d.IntN(3)),
		Behind:   pick(d, queue.Backfill, queue.Backfill, queue.Wait, queue.Pass),
		Reclaim:  queue.Reclaim(pick(d, 0, d.IntN(8))),
		MinRun:   d.duration(0, time.Second),
		HalfLife: d.duration(0, 0, time.Minute),
		Pull:     d.oneIn(8),
	}
}

func (d *dice) queueAgent(now offer.Time) offer.AgentSpec {
	spec := offer.AgentSpec{ID: d.agent(), Total: d.statedTotal(), Attributes: d.attributes()}
	if d.oneIn(4) {
		spec.Total = d.total()
	}
	if d.oneIn(3) {
		spec.Window = d.window(now)
	}
	return spec
}

// jobIDs counts the ids of jobs that were made.
type jobIDs int

func (n *jobIDs) next() queue.JobID {
	*n++
	return queue.JobID(fmt.Sprint("job-", *n))
}

// any returns the id of an earlier job, or an unknown one.
func (n *jobIDs) any(d *dice) queue.JobID { return queue.JobID(fmt.Sprint("job-", d.IntN(int(*n)+1))) }

type queueHistory struct {
	*history
	cfg     queue.Config
	queue   *queue.Queue
	now     offer.Time
	ids     jobIDs
	started []queue.JobID

	hadHugeGuarantee bool
}

func newQueueHistory(t *rapid.T) *queueHistory {
	h := &queueHistory{history: newHistory(t)}
	h.now = h.origin()
	h.cfg = h.queueConfig()
	h.newQueue()

	for range 1 + h.IntN(4) {
		h.addOrUpdateAgent()
	}
	return h
}

func (h *queueHistory) newQueue() {
	h.log("new", h.now, h.cfg)
	q, err := queue.New(h.cfg)
	h.must(err)
	h.queue = q
}

func (h *queueHistory) settle() {
	h.log("time", h.now)
	if h.cfg.Pull {
		id, members := h.agent(), h.number(1, 2)
		h.log("ask", id, members)
		h.accepted(h.queue.Ask(h.now, id, members))
	}

	h.followDeadlines(&h.now, h.poll, h.queue.NextDeadline)
	h.must(h.queue.Check())
}

func (h *queueHistory) poll() {
	var batch queue.Batch
	h.queue.Poll(h.now, &batch)

	for _, start := range batch.Start {
		h.log("  start", start.Job, slices.Compact(slices.Clone(start.On)))
		h.started = append(h.started, start.Job)
	}
	for _, stop := range batch.Stop {
		h.log("  stop", stop)
		if !h.oneIn(4) { // the others end later
			h.log("requeue", stop.Job)
			h.accepted(h.queue.Requeue(h.now, stop.Job))
		}
	}
}

func (h *queueHistory) addOrUpdateAgent() {
	spec := h.queueAgent(h.now)
	h.log("add or update agent", spec)
	if !h.accepted(h.queue.AddAgent(h.now, spec)) {
		h.accepted(h.queue.UpdateAgent(h.now, spec.ID, spec.Total))
	}
}

func (h *queueHistory) removeAgent() {
	id := h.agent()
	h.log("remove agent", id)
	h.accepted(h.queue.RemoveAgent(h.now, id))
}

func (h *queueHistory) planMaintenance() {
	id, window := h.agent(), h.window(h.now)
	h.log("maintenance", id, window)
	h.accepted(h.queue.SetWindow(h.now, id, window))
}

func (h *queueHistory) setDeviceActive() {
	id, device, isActive := h.agent(), h.number(0, 1), h.oneIn(2)
	h.log("set device active", id, device, isActive)
	h.accepted(h.queue.SetDeviceActive(h.now, id, device, isActive))
}

func (h *queueHistory) submit() {
	job := h.job("", agentIDs)
	for range pick(h.dice, 1, 1, 4) {
		job.ID = h.ids.next()
		h.log("submit", job)
		h.accepted(h.queue.Submit(h.now, job))
	}
}

func (h *queueHistory) update() {
	job := h.job(h.ids.any(h.dice), agentIDs)
	h.log("update", job)
	h.accepted(h.queue.Update(h.now, job))
}

func (h *queueHistory) restore() {
	job := h.job(h.ids.next(), agentIDs)
	job.Count = min(job.Count, fewTasks)
	on := slices.Repeat([]offer.AgentID{h.agent()}, max(job.Count, 1))
	since := usually(h.dice, h.now, 0, math.MinInt64, math.MaxInt64)

	h.log("restore", since, job, on[0])
	if h.accepted(h.queue.Restore(h.now, since, job, on...)) {
		h.started = append(h.started, job.ID)
	}
}

func (h *queueHistory) endJob() {
	id, found := takeOne(h.dice, &h.started)
	if !found {
		return
	}

	switch h.IntN(6) {
	case 0:
		h.log("requeue", id)
		h.accepted(h.queue.Requeue(h.now, id))
	case 1:
		h.log("cancel", id)
		h.accepted(h.queue.Cancel(h.now, id))
	case 2:
		member := h.number(0, 1)
		h.log("finish member", id, member)
		h.accepted(h.queue.FinishMember(h.now, id, member))
	default:
		h.log("finish", id)
		h.accepted(h.queue.Finish(h.now, id))
	}
}

func (h *queueHistory) setQuota() {
	quota := h.quota()
	for _, amount := range quota[0].Guarantees.All() {
		h.hadHugeGuarantee = h.hadHugeGuarantee || amount >= huge
	}

	h.log("quota", quota)
	h.accepted(h.queue.SetQuota(h.now, quota...))
}

func (h *queueHistory) setWeights() {
	weights := h.weights()
	h.log("weights", weights)
	h.accepted(h.queue.SetWeights(h.now, weights...))
}

func (h *queueHistory) setPastUse() {
	use := queue.PastUse{Role: h.role(), Share: h.share()}
	h.log("past use", use)
	h.accepted(h.queue.SetPastUse(h.now, use))
}

func (h *queueHistory) fork() {
	h.log("fork")
	h.queue = h.queue.Fork()
}

// restart moves all agents and jobs to a new queue, as a program does that has stored them.
func (h *queueHistory) restart() {
	old := h.queue
	h.newQueue()

	for _, status := range old.Agents() {
		h.accepted(h.queue.AddAgent(h.now, status.Agent))
	}
	h.accepted(h.queue.SetPastUse(h.now, old.PastUse(h.now)...))
	for _, status := range old.Jobs() {
		h.accepted(h.queue.RestoreStatus(h.now, status))
	}
}

func (h *queueHistory) askQuestions() {
	id := h.ids.any(h.dice)
	h.log("questions", id)
	h.queue.Explain(id)
	h.queue.Why(id)
	h.queue.Roles()
	h.queue.Order()

	hasHugeGang := slices.ContainsFunc(h.queue.Jobs(), func(s queue.Status) bool { return s.Job.Count > fewTasks })
	if !hasHugeGang && !h.hadHugeGuarantee { // for these, AgentsNeeded adds up to a million agents, one by one
		kind := offer.AgentSpec{ID: "new", Total: h.statedTotal().Add(resource.MustParse("cpus:1;mem:64;disk:50;gpus:1"))}
		h.log("agents needed", kind)
		h.queue.AgentsNeeded(kind)
	}
}
