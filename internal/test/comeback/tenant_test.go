package comeback

import (
	"cmp"
	"fmt"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

const endless = 100_000

// tenant is a framework that keeps a number of equal tasks running.
type tenant struct {
	framework.NopScheduler
	name  string
	role  role.Name // "": its name
	needs resource.Resources
	wants int

	isService bool
	borrows   bool
	noHints   bool
	members   int                // of a gang, each on an agent of its own
	ports     []uint16           // the fixed ones in needs
	executor  resource.Resources // unless it is empty, each task has an executor of its own with these
	volumes   []framework.Volume // they tie it to the agent of its first task
	avoids    []offer.AgentID

	cluster  *cluster
	driver   framework.Driver
	home     offer.AgentID
	launches int
	running  map[msg.TaskID]offer.AgentID
}

// add lets k join, and launch what fits.
func (c *cluster) add(k *tenant) *tenant {
	k.cluster = c
	k.role = cmp.Or(k.role, role.Name(k.name))
	k.running = map[msg.TaskID]offer.AgentID{}

	info := msg.FrameworkInfo{Name: k.name, Principal: k.name, Roles: []role.Name{k.role}}
	info.Capabilities.GPUResources = true
	if k.borrows {
		info.Labels = []resource.Label{{Key: msg.PreemptibleLabel}}
	}

	k.driver = c.Scheduler(info, k)
	c.Advance(15 * time.Second)
	return k
}

func (k *tenant) ok(err error) { require.NoError(k.cluster.t, err) }

func (k *tenant) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) { k.hint(d) }

func (k *tenant) hint(d framework.Driver) {
	if k.noHints {
		return
	}

	shape := offer.Shape{Unit: k.needs.Add(k.executor).Quantities(), Count: max(k.wants-len(k.running), 0)}
	shape.Members, shape.Apart = k.members, k.members > 1
	shape.Service, shape.Ports, shape.Avoid = k.isService, k.ports, k.avoids

	h := &offer.Hint{Unit: shape.Unit, Count: shape.Count, Shapes: []offer.Shape{shape}}
	if k.isService {
		h.Services = k.services()
	}
	k.ok(d.SetHint(k.role, h))
}

// services leaves out the executors, as package batch does.
func (k *tenant) services() (list []offer.Service) {
	holds := map[offer.AgentID]resource.Quantities{}
	for _, agent := range k.running {
		holds[agent] = holds[agent].Add(k.needs.Quantities())
	}

	for agent, sum := range holds {
		list = append(list, offer.Service{Agent: agent, Holds: sum})
	}
	return list
}

func (k *tenant) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	before := k.launches
	for _, o := range offers {
		plan := framework.Plan(d, o)
		mayLaunch := len(offers) >= k.members && (k.home == "" || k.home == o.Agent)
		for mayLaunch && len(k.running) < k.wants {
			mayLaunch = k.launch(plan, o.Agent) && k.members <= 1
		}
		k.ok(plan.Answer())
	}

	if k.launches > before {
		k.hint(d)
	}
}

func (k *tenant) taskID(launch int) msg.TaskID { return msg.TaskID(fmt.Sprint(k.name, "-", launch)) }

func (k *tenant) launch(plan *framework.Planner, agent offer.AgentID) bool {
	task := msg.TaskInfo{ID: k.taskID(k.launches), Name: k.name, Resources: k.needs}
	if k.executor.IsEmpty() {
		task.Command = &msg.CommandInfo{Value: "work", Shell: true}
	} else {
		task.Executor = &msg.ExecutorInfo{ID: msg.ExecutorID(task.ID), Command: &msg.CommandInfo{Value: "own"}, Resources: k.executor}
	}
	if !plan.Launch(task, k.volumes...) {
		return false
	}

	k.launches++
	k.running[task.ID] = agent
	if k.volumes != nil {
		k.home = agent
	}
	return true
}

// StatusUpdate replaces an ended task at once, unless it was a service.
func (k *tenant) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	if !u.State.Terminal() {
		return
	}

	delete(k.running, u.Task)
	if k.isService {
		k.wants--
	}
	k.hint(d)
}

func (k *tenant) isUp() bool { return len(k.running) >= k.wants }

func (k *tenant) runs(tasks int) func() bool { return func() bool { return len(k.running) == tasks } }

// want changes the number of its tasks, and asks for offers.
func (k *tenant) want(tasks int) {
	k.wants = tasks
	k.hint(k.driver)
	k.ok(k.driver.Revive())
}

// crash fails its first task.
func (k *tenant) crash() { k.cluster.Fail(k.cluster.tasksOf(k.name)[0].Info.ID, "crashed") }

// restart asks for one more task after a backoff, and requires that it starts at once.
func (k *tenant) restart(backoff time.Duration) {
	k.cluster.t.Helper()
	k.cluster.Advance(backoff)
	require.True(k.cluster.t, k.isUp())

	k.want(k.wants + 1)
	k.cluster.within(time.Second, "the service is back", k.isUp)
}
