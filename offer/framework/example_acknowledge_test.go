package framework_test

import (
	"errors"
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// billing keeps accounts of its tasks. It gets the final status of a task again until the account is written.
type billing struct {
	framework.NopScheduler
	launched bool
	locked   bool // the accounts cannot be written now
}

// Reregistered asks for the states of its tasks, because updates can get lost with a connection.
func (*billing) Reregistered(d framework.Driver, _ msg.MasterInfo) { d.Reconcile() }

func (b *billing) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Hour
		if !b.launched {
			b.launched = p.Launch(msg.TaskInfo{ID: "report", Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "reports"}})
		}
		p.Answer()
	}
}

func (b *billing) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	if b.locked {
		fmt.Println(s.Task, s.State, "- not written down")
		return
	}
	fmt.Println(s.Task, s.State)
	if err := d.Acknowledge(s); err != nil && !errors.Is(err, framework.ErrNoUUID) { // a status without uuid needs no acknowledgement
		fmt.Println(err)
	}
}

// reports is an executor that ends after its only task.
type reports struct{ framework.NopExecutor }

func (reports) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished})
	d.Stop() // ends after the status was sent
}

// With ExplicitAck the agent keeps a status until the scheduler acknowledges it. It sends the status again after 10
// seconds, and then at growing intervals.
func ExampleDriver_acknowledge() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:4;mem:1024")},
		host.Executors{"reports": func(host.StartInfo) framework.Executor { return reports{} }})
	b := &billing{locked: true}
	c.AddScheduler(msg.FrameworkInfo{Name: "billing", Roles: []role.Name{"batch"}}, b,
		func(cfg *framework.SchedulerConfig) { cfg.ExplicitAck = true })
	c.Advance(15 * time.Second)
	b.locked = false
	c.Advance(time.Hour)
	// Output:
	// report TASK_FINISHED - not written down
	// report TASK_FINISHED - not written down
	// report TASK_FINISHED
}
