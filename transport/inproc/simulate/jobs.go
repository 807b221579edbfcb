package simulate

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

// batchJob is work of a tenant that uses package batch. Its tasks have its id as their name.
type batchJob struct {
	queue.Job
	run, limit time.Duration // as Work.For and Work.Limit
}

// limitLabel has a task's time limit, which the master's reports do not show.
const limitLabel = "time-limit"

// limitOf returns the time limit of a task, or 0.
func limitOf(t master.TaskReport) (limit time.Duration) {
	for _, l := range t.Labels {
		if l.Key == limitLabel {
			limit, _ = time.ParseDuration(*l.Value)
		}
	}
	return limit
}

// batchScheduler lets package batch answer a tenant's offers. The tenant still follows its tasks.
type batchScheduler struct {
	*batch.Scheduler
	framework.InverseOfferHandler
	t *tenant
}

// startBatch returns a new scheduler with the jobs that have not ended.
func (t *tenant) startBatch() framework.Scheduler {
	t.batch, _ = batch.New(batch.Config{ // these settings are valid
		Now:       t.w.c.Now,
		Ended:     t.jobEnded,
		IsService: func(id queue.JobID) bool { return t.spec.Modest && t.jobs[t.jobAt(id)].run == 0 },
		Launch:    func(_ queue.JobID, task *msg.TaskInfo, o msg.Offer) { t.noteLaunch(task.ID, o.Agent) },
	})
	for _, j := range t.jobs {
		t.submit(j)
	}
	return batchScheduler{t.batch, t, t}
}

func (s batchScheduler) Registered(d framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	s.t.noteID(id)
	s.Scheduler.Registered(d, id, m)
}

func (s batchScheduler) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	s.t.StatusUpdate(d, u)
	s.Scheduler.StatusUpdate(d, u)
}

func (s batchScheduler) Error(d framework.Driver, err error) {
	s.t.Error(d, err)
	s.Scheduler.Error(d, err)
}

// doWithBatch starts a piece of work of a tenant that uses package batch.
func (t *tenant) doWithBatch(d Work) {
	switch d.Do {
	case Launch, Use:
		for range d.Number {
			t.addJob(d, 1)
		}
	case Gang:
		t.addJob(d, d.Number)
	case KillTasks:
		for range min(d.Number, len(t.jobs)) {
			id := t.jobs[0].ID
			t.forget(id)
			_ = t.batch.Cancel(id)
		}
	case Reserve, Volume, Suppress: // package batch decides about offers
	default:
		t.do(d)
	}
}

func (t *tenant) addJob(d Work, members int) {
	size, err := resource.Parse(d.Size)
	if err != nil || len(t.spec.Roles) == 0 {
		return
	}
	t.last++
	j := batchJob{run: d.For, limit: d.Limit, Job: queue.Job{ID: queue.JobID(fmt.Sprintf("%s-%d", t.spec.Name, t.last)),
		Role: t.spec.Roles[t.last%len(t.spec.Roles)], Needs: size, Count: max(members, 1), Apart: members == 2}}
	t.jobs = append(t.jobs, j)
	t.submit(j)
}

func (t *tenant) submit(j batchJob) {
	task := msg.TaskInfo{Name: string(j.ID), Data: []byte(j.run.String()), MaxCompletion: j.limit,
		Labels: []resource.Label{{Key: limitLabel, Value: new(j.limit.String())}}}
	if t.spec.Preemptible {
		task.Kill.Grace = 20 * time.Second
	}
	if t.spec.Alone || j.Needs.Quantity("gpus") > 0 {
		task.Command = &msg.CommandInfo{Value: "work"}
	} else {
		task.Executor = &msg.ExecutorInfo{ID: msg.ExecutorID(fmt.Sprint("shared-", slices.Index(t.spec.Roles, j.Role))), ShutdownGrace: shutdownGrace}
	}
	if err := t.batch.Submit(j.Job, task); err != nil {
		t.w.c.Fail(fmt.Errorf("simulate: %s: %w", t.spec.Name, err))
	}
}

func (t *tenant) jobEnded(id queue.JobID, last msg.TaskStatus) {
	if cancelled := t.jobAt(id) < 0; !cancelled {
		t.w.judge(t.w.starts, checkEnd(id, last))
	}
	t.forget(id)
}

// jobAt returns the index of a job, or -1.
func (t *tenant) jobAt(id queue.JobID) int {
	return slices.IndexFunc(t.jobs, func(j batchJob) bool { return j.ID == id })
}

func (t *tenant) forget(id queue.JobID) {
	if at := t.jobAt(id); at >= 0 {
		t.jobs = slices.Delete(t.jobs, at, at+1)
	}
}

// room has some resources of each agent.
type room map[offer.AgentID]resource.Quantities

// fits reports whether there is room for all members of j.
func (r room) fits(j queue.Job) bool {
	members, unit := 0, j.Needs.Quantities()
	for _, free := range r { // any order: it only adds
		n := j.Count
		if j.Apart {
			n = 1
		}
		for name, need := range unit.All() {
			n = min(n, int(free.Get(name)/need))
		}
		members += n
	}
	return members >= j.Count
}
