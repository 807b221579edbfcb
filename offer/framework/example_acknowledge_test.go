package framework_test

import (
	"errors"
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

// billing runs a report until one has finished, and keeps accounts of it. It gets a status again until the account is written.
type billing struct {
	framework.NopScheduler
	report   msg.TaskID // empty while no report runs
	launches int
	finished bool
	locked   bool // the accounts cannot be written now
}

func (b *billing) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	b.reconcile(d.(framework.HostDriver))
}

// reconcile asks for the report every minute. Only an agent repeats its updates: a launch, or the master's TASK_LOST, can get lost.
func (b *billing) reconcile(d framework.HostDriver) {
	if b.report != "" {
		d.Reconcile(msg.TaskRef{Task: b.report})
	}
	d.After(time.Minute, func() { b.reconcile(d) })
}

func (b *billing) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Minute
		id := msg.TaskID(fmt.Sprint("report-", b.launches+1))
		task := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "reports"}}
		if !b.finished && b.report == "" && p.Launch(task) {
			b.report, b.launches = id, b.launches+1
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
	b.finished = b.finished || s.State == msg.TaskFinished
	if s.Task == b.report && s.State.Terminal() {
		b.report = ""
	}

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
	// report-1 TASK_FINISHED - not written down
	// report-1 TASK_FINISHED - not written down
	// report-1 TASK_FINISHED
}
