package framework_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// steady keeps one task running. It does not store its state, so a new instance has to ask for running tasks.
type steady struct {
	framework.NopScheduler
	id   offer.FrameworkID
	task msg.TaskID // "": none runs
}

func (s *steady) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	s.id = id
	s.reconcile(d.(framework.HostDriver))
}

// reconcile asks for all tasks and for its own, now and then. Updates can get lost, and a new master does not know all
// tasks at once.
func (s *steady) reconcile(d framework.HostDriver) {
	d.Reconcile()
	if s.task != "" {
		d.Reconcile(msg.TaskRef{Task: s.task})
	}
	d.After(5*time.Minute, func() { s.reconcile(d) })
}

func (s *steady) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Hour
		id := "job-" + msg.TaskID(o.ID) // no earlier instance has used this id
		if s.task == "" && p.Launch(msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "jobs"}}) {
			s.task = id
		}
		p.Answer()
	}
}

func (s *steady) StatusUpdate(d framework.Driver, t msg.TaskStatus) {
	fmt.Println("job", t.State, t.Source)
	switch {
	case t.State.Terminal() && t.Task == s.task:
		s.task = ""
		d.Revive()
	case t.State.Terminal() || t.Task == s.task:
	case s.task == "":
		s.task = t.Task // of an earlier instance
	default:
		d.Kill(t.Task, t.Agent, msg.KillPolicy{}) // one too many
	}
}

// jobs runs tasks until the end.
type jobs struct{ framework.NopExecutor }

func (jobs) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

// A scheduler stops for an upgrade. With Stop(true), its framework and tasks continue for the failover timeout. In this
// time, the next version takes over with the framework's id, and learns of the running tasks by Reconcile. Stop(false)
// ends everything.
func ExampleDriver_stop() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:4;mem:1024")},
		host.Executors{"jobs": func(host.StartInfo) framework.Executor { return jobs{} }})
	info := msg.FrameworkInfo{Name: "steady", Roles: []role.Name{"batch"}, FailoverTimeout: time.Hour}
	first := &steady{}
	d := c.AddScheduler(info, first)
	c.Advance(10 * time.Second)
	d.Stop(true)
	c.Advance(10 * time.Minute)
	fmt.Println("the next version")

	info.ID = first.id
	d = c.AddScheduler(info, &steady{})
	c.Advance(10 * time.Second)
	fmt.Println("tasks:", len(c.Master().Tasks()))
	d.Stop(false)
	c.Advance(10 * time.Second)
	fmt.Println("tasks:", len(c.Master().Tasks()))
	fmt.Println(d.Revive())
	// Output:
	// job TASK_RUNNING SOURCE_EXECUTOR
	// the next version
	// job TASK_RUNNING SOURCE_MASTER
	// tasks: 1
	// tasks: 0
	// framework: driver is stopped; the call did nothing
}
