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

// durable is the scheduler under test. It launches one task, and saves it for its next instance.
type durable struct {
	framework.NopScheduler
	disk *saved
}

// saved has the data that survive the scheduler.
type saved struct {
	id       offer.FrameworkID
	launched bool
	state    msg.TaskState
}

func (s durable) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	fmt.Println("registered, as before:", id == s.disk.id)
	s.disk.id = id
	reconcile(d.(framework.HostDriver))
}

// reconcile asks for the states of all tasks now and then, because updates can get lost.
func reconcile(d framework.HostDriver) {
	d.Reconcile()
	d.After(5*time.Minute, func() { reconcile(d) })
}

func (s durable) Reregistered(framework.Driver, msg.MasterInfo) { fmt.Println("reregistered") }

func (s durable) Disconnected(framework.Driver) { fmt.Println("disconnected") }

func (s durable) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Hour
		if !s.disk.launched {
			s.disk.launched = p.Launch(msg.TaskInfo{ID: "job", Resources: resource.MustParse("cpus:1"), Command: &msg.CommandInfo{Value: "work"}})
		}
		p.Answer()
	}
}

func (s durable) StatusUpdate(_ framework.Driver, x msg.TaskStatus) {
	if x.State != s.disk.state {
		s.disk.state = x.State
		fmt.Println(x.Task, x.State)
	}
}

// Test a failover. First the master dies, and another one takes over. Then the scheduler dies, and the task ends in the
// meantime. The next instance of the scheduler learns of it.
func ExampleCluster_KillLeader() {
	t := &printing{}
	defer t.end()

	c := offertest.New(t)
	info := msg.FrameworkInfo{Name: "batch", Roles: []role.Name{"batch"}, FailoverTimeout: time.Hour, Checkpoint: true}
	disk := &saved{}
	c.Scheduler(info, durable{disk: disk})
	c.Settle()

	c.KillLeader()
	c.Advance(time.Minute)
	c.StartMaster()
	c.Advance(2 * time.Minute)
	c.CheckTask("job", msg.TaskRunning)

	c.KillScheduler("batch")
	c.Finish("job")
	c.Advance(time.Minute)
	info.ID = disk.id
	c.Scheduler(info, durable{disk: disk})
	c.Advance(time.Minute)
	c.CheckAllocated("batch", "batch", "")
	c.CheckBooks()
	// Output:
	// registered, as before: false
	// job TASK_RUNNING
	// disconnected
	// reregistered
	// registered, as before: true
	// job TASK_FINISHED
}
