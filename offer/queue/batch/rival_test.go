package batch_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// feature is one way to use some fields of a job or its task.
type feature struct {
	fields  string
	use     func(o *order, by caller)
	queue   queue.Config
	prepare func(*contest)
	drains  time.Duration // the time that it takes to get many whole workers
	excuse  string        // the documented reason for which the tenant may get less than its part
	least   float64       // the percentage that it exceeds even so
	quick   int           // so many stages are part of the default run
}

// caller submits equal jobs, one after the other.
type caller struct {
	number int
	worker int // where its data is
	all    []offer.AgentID
}

func (by caller) workerID() offer.AgentID { return by.all[by.worker] }

var features = map[string]feature{
	"plain":     {fields: "Job.ID Job.Role", use: func(*order, caller) {}},
	"two cpus":  {fields: "Job.Needs", use: func(o *order, _ caller) { o.add("cpus:1") }},
	"any ports": {fields: "Job.Needs", use: func(o *order, _ caller) { o.add("ports:2") }},
	"fixed port": {fields: "Job.Needs", use: func(o *order, by caller) {
		o.Needs = o.Needs.Add(batch.Port(uint16(8000 + by.number%7)))
	}},
	"volume": {fields: "Job.Needs", prepare: createVolumes, use: func(o *order, by caller) {
		o.Needs = o.Needs.Add(workerVolume(by.worker, by.number/len(by.all)%volumesOnEach(by.all)))
	}},
	"gang":       {fields: "Job.Count", use: func(o *order, _ caller) { o.Count = 2 }},
	"gang apart": {fields: "Job.Apart", quick: 1, use: func(o *order, _ caller) { o.Count, o.Apart = 2, true }},
	"times": {fields: "Job.Takes TaskInfo.MaxCompletion TaskInfo.Kill", use: func(o *order, _ caller) {
		o.Takes = o.runs
		o.task.MaxCompletion = 20 * time.Second
		o.task.Kill.Grace = time.Second
	}},
	"priority": {fields: "Job.Priority Job.Protected", queue: forPriority, use: func(o *order, by caller) {
		o.Priority, o.Protected = by.number%3, true
	}},
	"key": {fields: "Job.Key Job.KeyLimit", use: func(o *order, by caller) { o.Key, o.KeyLimit = fmt.Sprint(by.number/3), 2 }},
	"semaphore": {fields: "Job.Semaphore Job.SemaphoreLimit", use: func(o *order, by caller) {
		o.Semaphore, o.SemaphoreLimit = fmt.Sprint(by.number%2), 2*len(by.all)
	}},

	"constraints": {fields: "Job.Constraints", use: func(o *order, by caller) { o.Constraints = onWorker(by.worker) }},
	"preference":  {fields: "Job.Prefer", use: func(o *order, by caller) { o.Prefer = onWorker(by.worker) }},
	"host id":     {fields: "Job.Hosts", use: func(o *order, by caller) { o.Hosts = []offer.AgentID{by.workerID()} }},
	"host name": {fields: "Job.Hosts", use: func(o *order, by caller) {
		o.Hosts = []offer.AgentID{offer.AgentID(workerName(by.worker))}
	}},
	"host id and name": {
		fields: "Job.Hosts",
		use:    func(o *order, by caller) { o.Hosts = []offer.AgentID{by.all[0], offer.AgentID(workerName(by.worker))} },
		excuse: "Job.Hosts: beside an id, a name gets only room that no other tenant waits for",
	},
	"gang on a host": {
		fields: "Job.Count Job.Hosts",
		use:    func(o *order, by caller) { o.Count, o.Hosts = 2, []offer.AgentID{by.workerID()} },
		drains: 40 * time.Second,
		excuse: "package batch: more than 32 kinds of gangs that are tied to different workers",
		least:  50,
	},

	"small executor":     {fields: "TaskInfo.Executor", use: withExecutor("resident", "mem:512")},
	"large executor":     {fields: "TaskInfo.Executor", quick: 1, use: withExecutor("resident", "mem:4500")},
	"executor that ends": {fields: "TaskInfo.Executor", use: withExecutor("simulated", "mem:4500")},
	"executor with cpus": {fields: "TaskInfo.Executor", use: withExecutor("resident", "cpus:0.1;mem:32")},
	"executor and two cpus": {fields: "TaskInfo.Executor", drains: 40 * time.Second, use: func(o *order, _ caller) {
		o.useExecutor("resident", "mem:4500")
		o.add("cpus:1")
	}},
	"executor and gang": {fields: "TaskInfo.Executor", use: func(o *order, _ caller) {
		o.useExecutor("resident", "mem:4500")
		o.Count = 2
	}},
	"executor and constraints": {fields: "TaskInfo.Executor", use: func(o *order, by caller) {
		o.useExecutor("resident", "mem:4500")
		o.Constraints = onWorker(by.worker)
	}},
	"an executor for each job": {fields: "TaskInfo.Executor", use: func(o *order, _ caller) {
		o.useExecutor(msg.ExecutorID(o.ID), "mem:512")
	}},
	"an executor for each worker": {fields: "TaskInfo.Executor", use: func(o *order, by caller) {
		o.useExecutor(msg.ExecutorID(fmt.Sprint("model", by.worker)), "mem:4500")
		o.task.Executor.Name = "resident"
	}},
	"two descriptions": {fields: "TaskInfo.Executor", quick: 1, use: func(o *order, by caller) {
		o.useExecutor("resident", "mem:2000")
		o.task.Executor.Data = fmt.Append(nil, by.number%2)
	}},
}

// notPlayed has the other fields, by their reason.
var notPlayed = map[string]string{
	"batch refuses it":             "Job.GPUShare Job.Hold Job.Data",
	"batch sets it":                "TaskInfo.ID TaskInfo.Agent TaskInfo.Resources",
	"the framework is not charged": "TaskInfo.Limits TaskInfo.Unlimited",
	"it needs no room": "TaskInfo.Name TaskInfo.Command TaskInfo.Check TaskInfo.HealthCheck TaskInfo.Data TaskInfo.Labels " +
		"TaskInfo.Container TaskInfo.Discovery",
}

var forPriority = queue.Config{Reclaim: queue.ForPriority}

func withExecutor(id msg.ExecutorID, holds string) func(*order, caller) {
	return func(o *order, _ caller) { o.useExecutor(id, holds) }
}

// volumesOnEach stays within the 256 names of resources that a queue may have.
func volumesOnEach(workers []offer.AgentID) int { return min(4, 250/len(workers)) }

func workerVolume(worker, number int) resource.Resources {
	volume := resource.MustParse("disk(ann):1").Item(0).Resource()
	volume.Disk = &resource.Disk{
		Persistence: &resource.Persistence{ID: fmt.Sprint(worker, "-", number)},
		Volume:      &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite},
	}

	made, _ := resource.New(volume) // after an error, createVolumes fails
	return made
}

func createVolumes(c *contest) {
	for worker, id := range c.workers {
		var volumes resource.Resources
		for number := range volumesOnEach(c.workers) {
			volumes = volumes.Add(workerVolume(worker, number))
		}
		require.NoError(c.t, c.Operate(msg.ChangeAgent{Agent: id, Op: reservation.Create{Volumes: volumes}}))
	}
}

func TestEachFieldMeetsARival(t *testing.T) {
	var known []string
	for _, f := range features {
		known = append(known, strings.Fields(f.fields)...)
	}
	for _, fields := range notPlayed {
		known = append(known, strings.Fields(fields)...)
	}

	for _, of := range []reflect.Type{reflect.TypeFor[queue.Job](), reflect.TypeFor[msg.TaskInfo]()} {
		for field := range of.Fields() {
			if name := of.Name() + "." + field.Name; !slices.Contains(known, name) {
				t.Errorf("add %s to features, or with its reason to notPlayed", name)
			}
		}
	}
}

// stage is a cluster and a mix of jobs.
type stage struct {
	workers, cpus int
	callers       int // of the tenant
	sizes         int // of its jobs; a hint has room for 32 kinds
	lasts         time.Duration
	grain         time.Duration // of the run times. Tasks that end together save cycles
}

var stages = []stage{
	{workers: 4, cpus: 4, callers: 32, sizes: 1, lasts: 30 * time.Second},
	{workers: 4, cpus: 4, callers: 80, sizes: 67, lasts: 30 * time.Second},
	{workers: 101, cpus: 2, callers: 404, sizes: 1, lasts: 6 * time.Second, grain: 2 * time.Second},
	{workers: 101, cpus: 2, callers: 404, sizes: 67, lasts: 6 * time.Second, grain: 2 * time.Second},
}

// Ann has weight 3 and uses one feature. Bob has weight 1, and has filled the cluster before. She gets her part within a fifth.
func TestFeaturesBesideAnEndlessRival(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(features)) {
		f := features[name]
		played := long.OrMore(t, len(stages), long.Or(t, len(stages)-1, f.quick))

		for _, s := range stages[:played] {
			t.Run(fmt.Sprintf("%s/%d workers/%d sizes", name, s.workers, s.sizes), func(t *testing.T) { s.play(t, f) })
		}
	}
}

func (s stage) play(t *testing.T, f feature) {
	c := newContest(t, 3, offertest.WithAgents(s.workers, fmt.Sprintf("cpus:%d.1;mem:8192;disk:990;disk(ann):10;ports:[8000-8099]", s.cpus)))
	if f.prepare != nil {
		f.prepare(c)
	}

	round := func(o *order) { o.runs = o.runs.Round(s.grain) }
	slots := s.workers * s.cpus
	c.backlog(c.scheduler(queue.Config{}, "bob"), "bob", 2*slots, round)
	c.play(time.Second)

	jobs := c.scheduler(f.queue, "ann")
	for i := range s.callers {
		c.backlog(jobs, "ann", 1, round, func(o *order) {
			o.add(fmt.Sprint("mem:", 1+i%s.sizes))
			f.use(o, caller{i, i % s.workers, c.workers})
		})
	}
	c.play(20 * time.Second)
	if s.workers > 100 {
		c.play(f.drains)
	}

	used := c.meanCPUs(s.lasts)
	ann, bob := 100*used["ann"]/float64(slots), 100*used["bob"]/float64(slots)
	t.Logf("ann has %.0f %% of the cpus, and bob %.0f %%", ann, bob)

	require.Greater(t, ann, f.least)
	if f.excuse == "" {
		require.InEpsilon(t, 75, ann, 0.2)
	}
}

// portWatcher counts offers. Its jobs need no ports, so only a trial offer has some.
type portWatcher struct {
	*batch.Scheduler
	offers, trials int
}

func (w *portWatcher) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		w.offers++
		if o.Resources.Quantity("ports") > 0 {
			w.trials++
		}
	}
	w.Scheduler.ResourceOffers(d, offers)
}

func TestPlainJobsGetNoTrialOffers(t *testing.T) {
	for _, rivalCallers := range []int{0, 32} {
		c := newContest(t, 3, offertest.WithAgents(4, "cpus:4;mem:8192;ports:[8000-8099]"))
		c.backlog(c.scheduler(queue.Config{}, "bob"), "bob", rivalCallers)

		jobs, err := batch.New(batch.Config{Now: c.Now, Ended: c.ended})
		require.NoError(t, err)
		watcher := &portWatcher{Scheduler: jobs}
		c.Scheduler(msg.FrameworkInfo{Name: "ann", Roles: []role.Name{"ann"}}, watcher)

		for i := range 12 {
			c.backlog(jobs, "ann", 1, func(o *order) { o.add(fmt.Sprint("cpus:", i%4)) })
			c.play(5 * time.Second)
		}
		c.play(time.Minute)

		require.Greater(t, watcher.offers, 20)
		require.Zero(t, watcher.trials)
	}
}
