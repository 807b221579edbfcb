package offertest_test

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// pair is the scheduler under test. It keeps two servers running, each on its own agent.
type pair struct {
	framework.NopScheduler
	started int
	on      map[string]msg.TaskID // the server of each host
}

func (p *pair) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		plan := framework.Plan(d, o)
		plan.RefuseFor = time.Minute
		id := msg.TaskID(fmt.Sprintf("server-%d", p.started+1))
		server := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1;mem:512"), Command: &msg.CommandInfo{Value: "httpd"}}
		if len(p.on) < 2 && p.on[o.Hostname] == "" && plan.Launch(server) {
			p.started++
			p.on[o.Hostname] = id
		}
		plan.Answer()
	}
	for _, id := range slices.Sorted(maps.Values(p.on)) {
		d.Reconcile(msg.TaskRef{Task: id}) // updates can get lost, so ask for the servers
	}
	d.Reconcile() // and for all other tasks
}

func (p *pair) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	for host, id := range p.on {
		if id == s.Task {
			if s.State.Terminal() {
				delete(p.on, host)
				d.Revive()
			}
			return
		}
	}
	if !s.State.Terminal() {
		d.Kill(s.Task, s.Agent, msg.KillPolicy{}) // a lost server has come back
	}
}

// Test a scheduler with three agents. One task fails and is replaced. The test moves the time. In your own test, t is
// the *testing.T; here it prints the failures.
func ExampleNew() {
	t := &printing{}
	defer t.end()

	c := offertest.New(t, offertest.WithDeployment(offertest.DeployDaemons), offertest.WithAgents(3, "cpus:2;mem:1024"))
	c.Scheduler(msg.FrameworkInfo{Name: "web", Roles: []role.Name{"web"}}, &pair{on: map[string]msg.TaskID{}})
	c.Advance(time.Second)
	c.CheckTask("server-1", msg.TaskRunning)
	c.CheckTask("server-2", msg.TaskRunning)
	c.CheckAllocated("web", "web", "cpus:2;mem:1024")

	c.Fail("server-1", "out of memory")
	c.Advance(time.Second) // until the next offers
	c.CheckTask("server-1", msg.TaskFailed)
	c.CheckTask("server-3", msg.TaskRunning)
	c.CheckAllocated("web", "web", "cpus:2;mem:1024")
	c.CheckBooks()
	c.CheckTask("server-2", msg.TaskFinished) // this check fails
	// Output:
	// offertest: task server-2 is TASK_RUNNING, not TASK_FINISHED; it is simulated: call Finish, or use WithTasks(RunFor(…)) and Advance
}
