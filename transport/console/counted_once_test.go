package console

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// followedCluster has one agent, and the books of a page that was opened at its start.
type followedCluster struct {
	*inproc.Cluster
	t      *testing.T
	stream *host.EventStream
	books  *books
}

func newFollowedCluster(t *testing.T) *followedCluster {
	c := &followedCluster{Cluster: inproc.NewCluster(1), t: t}
	t.Cleanup(c.Close)

	node := c.AddMaster(master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}})
	c.addAgent("agent", "node1")

	node.SubmitSubscribe("", eventQueue, func(s *host.EventStream, err error) {
		require.NoError(t, err)
		c.stream = s
	})
	c.Settle()
	c.books = newBooks(c.stream.State)
	return c
}

func (c *followedCluster) addAgent(node msg.Node, hostname string) {
	c.AddAgent(node, msg.AgentInfo{Hostname: hostname, Resources: resource.MustParse("cpus:8;mem:1024;disk(lab):1000")},
		host.Executors{"": func(host.StartInfo) framework.Executor { return endless{} }})
	c.Advance(5 * time.Second)
}

func (c *followedCluster) run(name string, needs resource.Resources, capabilities msg.Capabilities) {
	job := &oneJob{task: msg.TaskInfo{ID: msg.TaskID(name), Resources: needs, Command: &msg.CommandInfo{Value: "work"}}}
	c.AddScheduler(msg.FrameworkInfo{Name: name, User: "ann", Roles: []role.Name{"lab"}, Checkpoint: true, Capabilities: capabilities}, job)
	c.Advance(10 * time.Second)
}

// bothBooks returns the books that events have kept current, and those of a new read.
func (c *followedCluster) bothBooks() []*books {
	for {
		next, ok, err := c.stream.Poll()
		require.NoError(c.t, err)
		if !ok {
			break
		}
		c.books.apply(next.Event)
	}

	state, err := c.Ask(msg.GetState{})
	require.NoError(c.t, err)
	return []*books{c.books, newBooks(state.(master.StateResult))}
}

func (c *followedCluster) createSharedVolume(agent offer.AgentID) resource.Resources {
	volume, err := resource.New(resource.Resource{
		Name: "disk", Scalar: resource.Whole(400), Shared: true, Reservations: []resource.Reservation{{Type: resource.Static, Role: "lab"}},
		Disk: &resource.Disk{Persistence: &resource.Persistence{ID: "v"}, Volume: &resource.Volume{ContainerPath: "v", Mode: resource.ReadWrite}},
	})
	require.NoError(c.t, err)

	require.NoError(c.t, c.Operate(msg.ChangeAgent{Agent: agent, Op: reservation.Create{Volumes: volume}}))
	return volume
}

func TestSharedVolumeCountsOnce(t *testing.T) {
	c := newFollowedCluster(t)
	volume := c.createSharedVolume("node1")
	for i := range 4 {
		c.run(fmt.Sprint("reader", i), resource.MustParse("cpus:1;mem:32").Add(volume), msg.Capabilities{SharedResources: true})
	}

	tasks := c.Master().Snapshot().Tasks
	require.Len(t, tasks, 4)
	agent := tasks[0].Agent

	for _, task := range tasks {
		for _, b := range c.bothBooks() {
			require.Equal(t, resource.Whole(400), b.used[agent].all["disk"])
			require.Equal(t, 0.4, b.usersByRole(amounts{"disk": resource.Whole(1000)})["lab"][0].Share)
			c.books = b // a page that opens now must see the volume's last use end, too
		}

		require.NoError(t, c.Operate(msg.TeardownFramework{Framework: task.Framework}))
		c.Advance(time.Minute)
	}

	for _, b := range c.bothBooks() {
		require.Empty(t, b.used[agent].all)
	}
}

// volumeReaders launches one task on each offer that has room for it.
type volumeReaders struct {
	framework.NopScheduler
	needs    resource.Resources
	launched int
}

func (s *volumeReaders) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		var reply framework.Reply
		if o.Resources.Contains(s.needs) {
			s.launched++
			id := msg.TaskID(fmt.Sprint("reader", s.launched))
			reply.Tasks = []msg.TaskInfo{{ID: id, Resources: s.needs, Command: &msg.CommandInfo{Value: "work"}}}
		}
		_ = framework.Answer(d, reply, o)
	}
}

// A data set often has the same id and size on each agent.
func TestEqualVolumesOfTwoAgentsBothCount(t *testing.T) {
	for cpus, tasks := range map[string]int{"cpus:8": 2, "cpus:4": 4} {
		c := newFollowedCluster(t)
		c.addAgent("second", "node2")
		c.createSharedVolume("node1")
		volume := c.createSharedVolume("node2")

		info := msg.FrameworkInfo{Roles: []role.Name{"lab"}, Capabilities: msg.Capabilities{SharedResources: true}}
		c.AddScheduler(info, &volumeReaders{needs: resource.MustParse(cpus).Add(volume)})
		c.Advance(time.Minute)
		require.Len(t, c.Master().Snapshot().Tasks, tasks)

		first := c.Master().Snapshot().Tasks[0]
		for _, b := range c.bothBooks() {
			require.Equal(t, resource.Whole(800), b.held[first.Framework].all["disk"], cpus)
			c.books = b
		}

		require.NoError(t, c.Operate(msg.MarkAgentGone{Agent: first.Agent}))
		for _, b := range c.bothBooks() {
			require.Equal(t, resource.Whole(400), b.held[first.Framework].all["disk"], cpus)
		}

		state, err := c.Ask(msg.GetState{})
		require.NoError(t, err)
		withoutTasks := newBooks(master.StateResult{Frameworks: state.(master.StateResult).Frameworks})
		require.Equal(t, resource.Whole(400), withoutTasks.held[first.Framework].all["disk"], "the viewer may not see tasks")
	}
}

// A new read shows what the master lists.
func TestTaskThatReturnsIsListedOnce(t *testing.T) {
	outages := map[string]func(*followedCluster){
		"unreachable": func(c *followedCluster) { c.Advance(5 * time.Minute) },
		"maintenance": func(c *followedCluster) {
			machines := []msg.MachineID{{Hostname: "node1"}}
			window := msg.MaintenanceWindow{Machines: machines, Window: offer.Window{Start: c.Now(), Duration: time.Hour}}
			require.NoError(t, c.Operate(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{window}}))
			require.NoError(t, c.Operate(msg.StartMaintenance{Machines: machines}))
			require.NoError(t, c.Operate(msg.StopMaintenance{Machines: machines}))
		},
	}

	for name, outage := range outages {
		c := newFollowedCluster(t)
		c.run("plain", resource.MustParse("cpus:1"), msg.Capabilities{})
		c.run("aware", resource.MustParse("cpus:1"), msg.Capabilities{PartitionAware: true})

		c.Network().Cut("agent", host.DefaultMaster)
		outage(c)
		c.Network().Heal("agent", host.DefaultMaster)
		c.Advance(5 * time.Minute)

		for _, b := range c.bothBooks() {
			rows := slices.Collect(b.allTasks())
			require.Len(t, rows, 2, name)
			require.True(t, holds(rows[0]) && holds(rows[1]), name)
		}
	}
}
