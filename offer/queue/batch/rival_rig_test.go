package batch_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

// contest is a cluster with the rules V2, for the tenants ann and bob. Their backlogs never end, because finite ones hide starvation.
type contest struct {
	*offertest.Cluster
	t       *testing.T
	workers []offer.AgentID // in the order of their names

	submitted int
	orders    map[queue.JobID]*order
	hosted    []hostedTask
}

// order is a job, and what has become of it.
type order struct {
	queue.Job
	task msg.TaskInfo
	runs time.Duration

	starts []time.Duration // of its members
	on     offer.AgentID   // of the latest one
	ended  bool
	next   func() // submits its successor; nil: it has none
}

// resident is an executor that stays while it is idle, like that of a function. The simulated executors end.
type resident struct {
	framework.NopExecutor
	contest *contest
}

type hostedTask struct {
	id     msg.TaskID
	driver framework.ExecutorDriver
	until  time.Duration
}

func (e resident) LaunchTask(d framework.ExecutorDriver, task msg.TaskInfo) {
	c := e.contest
	_ = d.SendStatus(msg.TaskStatus{Task: task.ID, State: msg.TaskRunning})
	c.hosted = append(c.hosted, hostedTask{task.ID, d, c.Elapsed() + c.started(task).runs})
}

func (e resident) KillTask(d framework.ExecutorDriver, id msg.TaskID, _ msg.KillPolicy) {
	e.contest.hosted = slices.DeleteFunc(e.contest.hosted, func(k hostedTask) bool { return k.id == id })
	_ = d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskKilled})
}

func newContest(t *testing.T, weightOfAnn float64, opts ...offertest.Option) *contest {
	c := &contest{t: t, orders: map[queue.JobID]*order{}}
	c.Cluster = offertest.New(t, append(opts,
		offertest.WithRules(offer.DefaultRules(offer.V2)),
		offertest.WithEvents(0),
		offertest.WithMaster(func(cfg *master.Config) { cfg.Weights = []role.Weight{{Role: "ann", Weight: weightOfAnn}} }),
		offertest.WithExecutor("resident", func(host.StartInfo) framework.Executor { return resident{contest: c} }),
		offertest.WithTasks(func(k *offertest.Task) {
			k.Running()
			k.After(c.started(k.Info).runs, k.Finish)
		}),
	)...)

	ids := map[string]offer.AgentID{}
	for _, a := range c.Snapshot().Master.Agents {
		ids[a.Info.Hostname] = a.Info.ID
	}
	for i := range len(ids) {
		c.workers = append(c.workers, ids[workerName(i)])
	}
	return c
}

func workerName(i int) string { return fmt.Sprint("agent-", i+1) }

func onWorker(i int) []offer.ConstraintGroup {
	return []offer.ConstraintGroup{{Attributes: []offer.Constraint{{By: offer.ByHostname, Is: offer.Equals, Value: workerName(i)}}}}
}

func (c *contest) started(task msg.TaskInfo) *order {
	o := c.orders[queue.JobID(task.Name)]
	o.starts = append(o.starts, c.Elapsed())
	o.on = task.Agent
	return o
}

// scheduler adds a framework for some tenants.
func (c *contest) scheduler(cfg queue.Config, tenants ...role.Name) *batch.Scheduler {
	jobs, err := batch.New(batch.Config{Now: c.Now, Queue: cfg, Ended: c.ended})
	require.NoError(c.t, err)

	c.Scheduler(msg.FrameworkInfo{Name: string(tenants[0]), Roles: tenants, Capabilities: msg.Capabilities{GPUResources: true}}, jobs)
	return jobs
}

func (c *contest) ended(id queue.JobID, last msg.TaskStatus) {
	if last.State != msg.TaskFinished {
		c.t.Errorf("job %s has ended with %v: %s", id, last.State, last.Message)
		return
	}

	o := c.orders[id]
	o.ended = true
	if o.next != nil {
		o.next()
	}
}

// order returns a command for one cpu, which runs for 5 to 15 seconds.
func (c *contest) order(tenant role.Name) *order {
	c.submitted++
	return &order{
		Job:  queue.Job{ID: queue.JobID(fmt.Sprint(tenant, c.submitted)), Role: tenant, Needs: resource.MustParse("cpus:1;mem:64")},
		task: msg.TaskInfo{Command: &msg.CommandInfo{Value: "work"}},
		runs: 5*time.Second + time.Duration(c.submitted*61%101)*100*time.Millisecond,
	}
}

func (o *order) add(needs string) {
	o.Needs = o.Needs.Add(resource.MustParse(needs, resource.ForeignNames()))
}

func (o *order) useExecutor(id msg.ExecutorID, holds string) {
	o.task = msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: id, Resources: resource.MustParse(holds)}}
}

// submit submits an order after these changes.
func (c *contest) submit(jobs *batch.Scheduler, tenant role.Name, changes ...func(*order)) *order {
	o := c.order(tenant)
	for _, change := range changes {
		change(o)
	}

	c.orders[o.ID] = o
	require.NoError(c.t, jobs.Submit(o.Job, o.task))
	return o
}

// backlog starts callers that each submit one job after the other.
func (c *contest) backlog(jobs *batch.Scheduler, tenant role.Name, callers int, changes ...func(*order)) {
	for range callers {
		c.submit(jobs, tenant, changes...).next = func() { c.backlog(jobs, tenant, 1, changes...) }
	}
}

// play is like Advance, and also ends the tasks of resident executors.
func (c *contest) play(d time.Duration) {
	const tick = 250 * time.Millisecond
	for range d / tick {
		c.Advance(tick)

		hosted := c.hosted
		c.hosted = nil
		for _, k := range hosted {
			if k.until > c.Elapsed() {
				c.hosted = append(c.hosted, k)
			} else {
				_ = k.driver.SendStatus(msg.TaskStatus{Task: k.id, State: msg.TaskFinished})
			}
		}
	}
}

// meanCPUs plays for a time, and returns what the tasks of each tenant have used. No job may be stopped.
func (c *contest) meanCPUs(d time.Duration) map[role.Name]float64 {
	from := c.Elapsed()
	c.play(d)

	used := map[role.Name]float64{}
	for _, o := range c.orders {
		cpus := float64(o.Needs.Quantity("cpus")) / float64(resource.Whole(1))
		for _, start := range o.starts {
			within := max(min(start+o.runs, from+d)-max(start, from), 0)
			used[o.Role] += cpus * within.Seconds() / d.Seconds()
		}
	}
	return used
}
