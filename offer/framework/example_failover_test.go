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

// record is what a scheduler stores for its next instance.
type record struct {
	id   offer.FrameworkID
	task msg.TaskID // empty while there is no task
}

// steady keeps one task running. It stores the task's id before the launch. Otherwise its next instance would start a second task,
// because offers can arrive before the answers to Reconcile.
type steady struct {
	framework.NopScheduler
	stored *record
	state  msg.TaskState // the latest of its task
}

func (s *steady) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	s.stored.id = id
	s.reconcile(d.(framework.HostDriver))
}

// reconcile repeats its questions, because updates can get lost, and a new master does not know all tasks at once.
func (s *steady) reconcile(d framework.HostDriver) {
	if s.stored.task != "" {
		d.Reconcile(msg.TaskRef{Task: s.stored.task}) // only this reveals that the task has vanished
	}
	d.Reconcile() // finds lost tasks that have come back
	d.After(time.Minute, func() { s.reconcile(d) })
}

func (s *steady) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Minute
		id := "job-" + msg.TaskID(o.ID) // no earlier instance has used this id
		task := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "jobs"}}
		if s.stored.task == "" && p.Launch(task) {
			s.stored.task = id
		}
		p.Answer()
	}
}

func (s *steady) StatusUpdate(d framework.Driver, t msg.TaskStatus) {
	if t.Task != s.stored.task {
		if t.State == msg.TaskRunning {
			d.Kill(t.Task, t.Agent, msg.KillPolicy{}) // a lost task has come back
		}
		return
	}

	if t.State != s.state {
		s.state = t.State
		fmt.Println("job", t.State, t.Source)
	}
	if t.State.Terminal() {
		s.stored.task = ""
	}
}

// jobs runs tasks until the end.
type jobs struct{ framework.NopExecutor }

func (jobs) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

// A scheduler stops for an upgrade. With Stop(true), its framework and tasks continue for the failover timeout. In this
// time, the next version takes over with the framework's id, and learns the state of the task by Reconcile.
// Stop(false) ends everything.
func ExampleDriver_stop() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:4;mem:1024")},
		host.Executors{"jobs": func(host.StartInfo) framework.Executor { return jobs{} }})
	info := msg.FrameworkInfo{Name: "steady", Roles: []role.Name{"batch"}, FailoverTimeout: time.Hour}
	stored := &record{}
	d := c.AddScheduler(info, &steady{stored: stored})
	c.Advance(10 * time.Second)
	d.Stop(true)
	c.Advance(10 * time.Minute)
	fmt.Println("the next version")

	info.ID = stored.id
	d = c.AddScheduler(info, &steady{stored: stored})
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
