//go:build unix

package growth_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

var (
	taskSize = resource.MustParse("cpus:0.1;mem:32")
	info     = msg.FrameworkInfo{Name: "db", User: "ann", Roles: []role.Name{"db"}, Checkpoint: true, FailoverTimeout: time.Hour}
)

func taskID(i int) msg.TaskID { return msg.TaskID(fmt.Sprint("task-", i)) }

// launcher starts so many tasks.
type launcher struct {
	framework.NopScheduler
	t                       testing.TB
	want, launched, running int
	launch                  func(*framework.Planner, msg.TaskInfo) bool
}

func (s *launcher) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		for s.launched < s.want && s.launch(plan, msg.TaskInfo{ID: taskID(s.launched), Resources: taskSize}) {
			s.launched++
		}
		require.NoError(s.t, plan.Answer())
	}
}

func (s *launcher) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	if status.State == msg.TaskRunning {
		s.running++
	}
}

// checkEachTask checks and finishes each of n tasks.
func checkEachTask(t testing.TB, n int) func() {
	c := offertest.New(t, offertest.WithAgents(n/10, "cpus:1;mem:1024"))
	c.Scheduler(info, &launcher{t: t, want: n, launch: func(plan *framework.Planner, task msg.TaskInfo) bool {
		task.Command = &msg.CommandInfo{Value: "sleep 600", Shell: true}
		return plan.Launch(task)
	}})
	c.Advance(5 * time.Second)

	return func() {
		for i := range n {
			c.CheckTask(taskID(i), msg.TaskRunning)
			c.Finish(taskID(i))
			c.CheckTask(taskID(i), msg.TaskFinished)
			c.CheckOffers(info.Name, 0)
		}
	}
}

// server runs each task until it is killed.
type server struct {
	framework.NopExecutor
	t testing.TB
}

func (s server) LaunchTask(d framework.ExecutorDriver, task msg.TaskInfo) {
	require.NoError(s.t, d.SendStatus(msg.TaskStatus{Task: task.ID, State: msg.TaskRunning}))
}

func (s server) KillTask(d framework.ExecutorDriver, id msg.TaskID, _ msg.KillPolicy) {
	require.NoError(s.t, d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskKilled}))
}

func newCluster(t testing.TB, agents int, total string) *inproc.Cluster {
	c := inproc.NewCluster(1)
	t.Cleanup(c.Close)
	c.AddMaster(master.Config{})

	executors := host.Executors{"server": func(host.StartInfo) framework.Executor { return server{t: t} }}
	for i := range agents {
		c.AddAgent(msg.Node(fmt.Sprint("agent-", i)), msg.AgentInfo{Resources: resource.MustParse(total)}, executors)
	}

	c.Advance(5 * time.Second)
	return c
}

func advanceUntil(t testing.TB, c *inproc.Cluster, step time.Duration, isDone func() bool) {
	for steps := 0; !isDone(); steps++ {
		require.Less(t, steps, 1000, "the work does not end")
		c.Advance(step)
		require.NoError(t, c.Err())
	}
}

// rollOut replaces each of n replicas on ten agents.
func rollOut(t testing.TB, n int) func() {
	c := newCluster(t, 10, "cpus:16;mem:16384;ports:[10000-30000]")
	cfg := replicas.Config{
		Name: "web", Version: "1", Count: n, Needs: taskSize, Ports: 1, Now: c.Now,
		Save: func([]byte) error { return nil },
		Task: func(replicas.Replica) msg.TaskInfo { return msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "server"}} },
	}

	service := must(replicas.New(cfg, nil))
	c.AddScheduler(service.Framework(), service)
	isReady := func() bool { return service.Status().Ready == n }
	advanceUntil(t, c, time.Minute, isReady)

	return func() {
		cfg.Version = "2"
		require.NoError(t, service.Update(cfg))
		advanceUntil(t, c, time.Minute, isReady)
	}
}

// createVolumes starts n tasks on one agent, each with a new volume.
func createVolumes(t testing.TB, n int) func() {
	c := newCluster(t, 1, "cpus:100;mem:100000;disk:100000")
	s := &launcher{t: t, want: n, launch: func(plan *framework.Planner, task msg.TaskInfo) bool {
		task.Executor = &msg.ExecutorInfo{ID: "server"}
		return plan.LaunchReserved(task, framework.Volume{ID: string(task.ID), MiB: 10})
	}}

	return func() {
		c.AddScheduler(info, s)
		advanceUntil(t, c, time.Second, func() bool { return s.running == n })
	}
}
