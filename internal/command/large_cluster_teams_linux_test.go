package command

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// This file has the workload of a busyCluster: agents in pools, teams with quota and permanent backlogs, and tasks that keep ending.

const (
	busyDepartments   = 7
	busyTasksPerAgent = 5
	busyTaskCPUs      = 3
	busyTaskMeanTime  = 10 * time.Minute
)

var busyTaskSize = resource.MustParse(fmt.Sprint("mem:4096;cpus:", busyTaskCPUs))

// busyPool names the pool of an agent or a team.
func busyPool(index int) string { return fmt.Sprint("pool-", index%3) }

// startAgent starts an agent with a small reservation. Each hundredth one is in a pool that no team uses.
func (c *busyCluster) startAgent(index int) {
	pool := busyPool(index)
	if index%100 == 0 {
		pool = "idle"
	}
	attributes, err := resource.ParseAttributes("pool:" + pool)
	require.NoError(c.b, err)

	owner := c.teams[index%len(c.teams)].role
	info := msg.AgentInfo{
		Hostname:   fmt.Sprint("node", index),
		Resources:  resource.MustParse(fmt.Sprintf("cpus:16;mem:65536;cpus(%s):0.25;mem(%[1]s):512", owner)),
		Attributes: attributes,
	}

	executors := host.Executors{"timed": func(host.StartInfo) framework.Executor { return &timedExecutor{cluster: c} }}
	options := []host.Option{host.As(msg.Node(info.Hostname)), host.Leader(msg.Node(c.master.address)), host.Observe(c.agentObserver())}
	c.nodes.Go(func() {
		_ = host.RunAgent(c.ctx, httplink.New(httplink.Config{}), agent.Config{Info: info}, executors, options...) // the end of ctx
	})
}

func (c *busyCluster) agentObserver() host.Observer {
	leader := msg.Node(c.master.address)
	return func(o host.Observation) {
		switch what := o.What.(type) {
		case host.Delivered:
			if what.From == leader {
				c.messagesToAgents.Add(1)
			}
		case host.AgentEvent:
			if what.Event.Kind == agent.EventRegistered || what.Event.Kind == agent.EventReregistered {
				c.joins.Add(1)
			}
		}
	}
}

// fairTasks is the fair share of a team.
func (c *busyCluster) fairTasks() int { return c.agents * busyTasksPerAgent / len(c.teams) }

// setQuota gives each team a limit, which each fourth one reaches. Departments and each fifth team are guaranteed a fifth of their shares.
func (c *busyCluster) setQuota() {
	fairCPUs := c.fairTasks() * busyTaskCPUs

	var configs []quota.Config
	add := func(name, guarantee, limit string) {
		config, err := quota.Parse(name, guarantee, limit)
		require.NoError(c.b, err)
		configs = append(configs, config)
	}

	for i := range busyDepartments {
		add(fmt.Sprint("dept-", i), fmt.Sprint("cpus:", fairCPUs/5*len(c.teams)/busyDepartments), "")
	}
	for i, team := range c.teams {
		guarantee, limit := "", 2*fairCPUs
		if i%5 == 0 {
			guarantee = fmt.Sprint("cpus:", fairCPUs/5)
		}
		if i%4 == 1 {
			limit = fairCPUs / 2
		}
		add(string(team.role), guarantee, fmt.Sprint("cpus:", limit))
	}

	client := &mesosv1.Client{URL: "http://" + c.master.address}
	_, err := client.Ask(c.ctx, msg.UpdateQuota{Configs: configs})
	require.NoError(c.b, err)
}

// A timedExecutor ends each task after a random time. It ignores errors, which mean that it is being shut down.
type timedExecutor struct {
	framework.NopExecutor
	cluster *busyCluster
	ends    []*time.Timer
}

func (e *timedExecutor) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	e.cluster.runningTasks.Add(1)
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})

	runTime := time.Duration(rand.ExpFloat64() * float64(busyTaskMeanTime))
	e.ends = append(e.ends, time.AfterFunc(runTime, func() {
		e.cluster.runningTasks.Add(-1)
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished})
	}))
}

func (e *timedExecutor) Shutdown(framework.ExecutorDriver) { e.endTasks() }

// Close also ends the tasks. On a busy machine, an agent may kill an executor after its grace period, before Shutdown has had its turn.
func (e *timedExecutor) Close() error {
	e.cluster.killedTasks.Add(e.endTasks())
	return nil
}

func (e *timedExecutor) endTasks() (ended int64) {
	for _, end := range e.ends {
		if end.Stop() {
			ended++
		}
	}

	e.cluster.runningTasks.Add(-ended)
	return ended
}

// A busyTeam is a framework with one role in one pool. It ignores errors, which mean that a driver has stopped or lost its master.
type busyTeam struct {
	framework.NopScheduler
	cluster    *busyCluster
	name, pool string
	role       role.Name
	members    int // of each job
	launched   atomic.Int64

	mu         sync.Mutex
	id         offer.FrameworkID
	driver     framework.Driver
	schedulers int // so far
}

// newBusyTeam returns a team in one of the departments. Each tenth one runs gangs.
func newBusyTeam(c *busyCluster, index int) *busyTeam {
	t := &busyTeam{cluster: c, name: fmt.Sprint("team-", index), pool: busyPool(index), members: 1}
	t.role = role.Name(fmt.Sprint("dept-", index%busyDepartments, "/", t.name))
	if index%10 == 7 {
		t.members = 4
	}
	return t
}

// startScheduler starts a driver, which replaces the team's previous one.
func (t *busyTeam) startScheduler() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.schedulers++

	c := t.cluster
	info := msg.FrameworkInfo{ID: t.id, Name: t.name, User: t.name, Roles: []role.Name{t.role}, FailoverTimeout: time.Hour, Checkpoint: true}
	options := []host.Option{
		host.As(msg.Node(fmt.Sprint(t.name, "-", t.schedulers))),
		host.Leader(msg.Node(c.master.address)),
		host.Observe(func(host.Observation) {}), // in place of the log
	}
	c.nodes.Go(func() { _ = host.RunScheduler(c.ctx, httplink.New(httplink.Config{}), info, t, options...) })
}

func (t *busyTeam) tearDown() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.driver.Stop(false)
}

// Registered sends the first hint, so the master has the framework without one for a round trip.
func (t *busyTeam) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.id, t.driver = id, d

	t.sendHint(d)
	t.cluster.subscriptions.Add(1)
}

func (t *busyTeam) Reregistered(framework.Driver, msg.MasterInfo) { t.cluster.subscriptions.Add(1) }

// StandingChanged makes the master explain why jobs wait, as it does for package batch.
func (*busyTeam) StandingChanged(framework.Driver, msg.Standing) {}

func (t *busyTeam) sendHint(d framework.Driver) {
	backlog := offer.Shape{
		ID:          1,
		Unit:        busyTaskSize.Quantities(),
		Count:       2 * t.cluster.fairTasks(),
		Members:     t.members,
		Constraints: offer.Where(map[string]string{"pool": t.pool}),
	}
	_ = d.SetHint(t.role, &offer.Hint{Unit: backlog.Unit, Count: backlog.Count, Shapes: []offer.Shape{backlog}})
}

// ResourceOffers starts as many whole jobs as fit.
func (t *busyTeam) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	starting := 0
	for _, o := range offers {
		starting += t.tasksIn(o)
	}
	starting -= starting % t.members
	if starting > 0 {
		defer t.sendHint(d)
	}

	for _, o := range offers {
		plan := framework.Plan(d, o)
		for range min(starting, t.tasksIn(o)) {
			id := msg.TaskID(fmt.Sprint("task-", t.launched.Add(1)))
			plan.Launch(msg.TaskInfo{ID: id, Resources: busyTaskSize, Executor: &msg.ExecutorInfo{ID: "timed"}})
			plan.RefuseFor = offer.NoRefusal
			starting--
		}
		_ = plan.Answer()
	}
}

func (t *busyTeam) tasksIn(o msg.Offer) int {
	pool, _ := o.Attributes.Lookup("pool", resource.KindText)
	if o.TimeLimit > 0 || pool.Text != t.pool {
		return 0
	}
	return int(o.Resources.Quantity("cpus").Float()) / busyTaskCPUs
}
