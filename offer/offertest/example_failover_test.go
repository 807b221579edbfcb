package offertest_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// durable is the scheduler under test. It runs a job until it has finished, and saves its progress for its next instance.
type durable struct {
	framework.NopScheduler
	disk *saved
}

// saved has the data that survive the scheduler.
type saved struct {
	id       offer.FrameworkID
	job      msg.TaskID // empty while no job runs
	launches int
	state    msg.TaskState
}

func (s durable) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	fmt.Println("registered, as before:", id == s.disk.id)
	s.disk.id = id
	s.reconcile(d.(framework.HostDriver))
}

// reconcile asks for the job every minute, because its launch and its updates can get lost.
func (s durable) reconcile(d framework.HostDriver) {
	if s.disk.job != "" {
		d.Reconcile(msg.TaskRef{Task: s.disk.job})
	}
	d.After(time.Minute, func() { s.reconcile(d) })
}

func (s durable) Reregistered(framework.Driver, msg.MasterInfo) { fmt.Println("reregistered") }

func (s durable) Disconnected(framework.Driver) { fmt.Println("disconnected") }

func (s durable) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Minute
		id := msg.TaskID(fmt.Sprint("job-", s.disk.launches+1))
		job := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1"), Command: &msg.CommandInfo{Value: "work"}}
		if s.disk.job == "" && s.disk.state != msg.TaskFinished && p.Launch(job) {
			s.disk.job, s.disk.state = id, msg.TaskStaging
			s.disk.launches++
		}
		p.Answer()
	}
}

func (s durable) StatusUpdate(_ framework.Driver, x msg.TaskStatus) {
	if x.Task != s.disk.job || x.State == s.disk.state {
		return
	}

	fmt.Println(x.Task, x.State)
	s.disk.state = x.State
	if x.State.Terminal() {
		s.disk.job = ""
	}
}

// Test a failover. First the master dies, and another one takes over. Then the scheduler dies, and the task ends in the
// meantime. The next instance of the scheduler learns of it.
func ExampleCluster_KillLeader() {
	t := &printing{}
	defer t.end()

	c := offertest.New(t, offertest.WithDeployment(offertest.DeployDaemons))
	info := msg.FrameworkInfo{Name: "batch", Roles: []role.Name{"batch"}, FailoverTimeout: time.Hour, Checkpoint: true}
	disk := &saved{}
	c.Scheduler(info, durable{disk: disk})
	c.Advance(time.Second)

	c.KillLeader()
	c.Advance(time.Minute)
	c.StartMaster()
	c.Advance(2 * time.Minute)
	c.CheckTask("job-1", msg.TaskRunning)

	c.KillScheduler("batch")
	c.Finish("job-1")
	c.Advance(time.Minute)
	info.ID = disk.id
	c.Scheduler(info, durable{disk: disk})
	c.Advance(time.Minute)
	c.CheckAllocated("batch", "batch", "")
	c.CheckBooks()
	// Output:
	// registered, as before: false
	// job-1 TASK_STARTING
	// job-1 TASK_RUNNING
	// disconnected
	// reregistered
	// registered, as before: true
	// job-1 TASK_FINISHED
}
