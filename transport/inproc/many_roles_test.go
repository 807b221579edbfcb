package inproc_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// landlord is a scheduler with many roles, and its cluster. Its tasks never end by themselves.
type landlord struct {
	framework.NopScheduler
	t       *testing.T
	cluster *inproc.Cluster
	driver  framework.Driver
	info    msg.FrameworkInfo

	tenants   int
	wanted    role.Name // launch one task in this role
	launched  map[msg.TaskID]role.Name
	latest    msg.TaskStatus
	rolesSent int // to agents
}

func newLandlord(t *testing.T, seed uint64, roles int, agents ...msg.Node) *landlord {
	l := &landlord{t: t, cluster: inproc.NewCluster(seed), launched: map[msg.TaskID]role.Name{}}
	t.Cleanup(l.cluster.Close)
	l.cluster.Observe(l.countRoles)

	l.cluster.AddMaster(master.Config{})
	for _, name := range agents {
		l.cluster.AddAgent(name, msg.AgentInfo{Resources: resource.MustParse("cpus:100;mem:100000")}, workers)
	}

	l.info = msg.FrameworkInfo{Name: "landlord", Checkpoint: true, FailoverTimeout: time.Hour}
	l.addTenants(roles)
	l.driver = l.cluster.AddScheduler(l.info, l)
	require.NoError(t, l.driver.Suppress())
	l.cluster.Advance(5 * time.Second)

	return l
}

func (l *landlord) countRoles(o host.Observation) {
	sent, _ := o.What.(host.Sent)
	switch m := sent.Body.(type) {
	case msg.RunTasks:
		l.rolesSent += len(m.Framework.Roles)
	case msg.FrameworkUpdated:
		l.rolesSent += len(m.Framework.Roles)
	}
}

func (l *landlord) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		var reply framework.Reply
		if o.Role == l.wanted {
			id := msg.TaskID(fmt.Sprint("task-", len(l.launched)))
			reply.Tasks = []msg.TaskInfo{task(id, "worker")}
			l.launched[id] = o.Role
			l.wanted = ""
		}

		require.NoError(l.t, d.Suppress())
		require.NoError(l.t, framework.Answer(d, reply, o))
	}
}

func (l *landlord) StatusUpdate(_ framework.Driver, s msg.TaskStatus) { l.latest = s }

func (l *landlord) addTenants(n int) {
	for range n {
		l.tenants++
		l.info.Roles = append(l.info.Roles, role.Name(fmt.Sprint("tenant-", l.tenants)))
	}
}

// changeRoles drops the oldest roles, and adds new ones. No time passes.
func (l *landlord) changeRoles(drop, add int) {
	l.info.Roles = slices.Clone(l.info.Roles[min(drop, len(l.info.Roles)):])
	l.addTenants(add)

	require.NoError(l.t, l.driver.UpdateFramework(l.info))
	require.NoError(l.t, l.driver.Suppress())
	l.cluster.Settle()
}

// launch starts a task in the newest role.
func (l *landlord) launch() {
	l.wanted = l.info.Roles[len(l.info.Roles)-1]
	require.NoError(l.t, l.driver.Revive(l.wanted))
	l.cluster.Advance(100 * time.Millisecond)
	require.Empty(l.t, l.wanted, "no offer has come")
}

func TestRolesCrossTheLinkOfAnAgentOnce(t *testing.T) {
	l := newLandlord(t, 1, 20, "agent-1")

	for range 3 {
		l.launch()
		l.launch()
		require.ElementsMatch(t, l.info.Roles, l.cluster.Agent("agent-1").Frameworks()[0].Roles)

		require.NoError(t, l.driver.Shutdown(msg.ExecutorRef{Agent: l.latest.Agent, Executor: "worker"}))
		l.cluster.Advance(10 * time.Second)
		require.Empty(t, l.cluster.Agent("agent-1").Frameworks())

		l.changeRoles(1, 2)
	}

	require.Equal(t, 20, l.rolesSent)
}

// The scheduler dies with the master, and the agents restart. So the new master learns everything from their checkpoints.
func TestFailoverAfterAChangeOfRolesLosesNothing(t *testing.T) {
	agents := []msg.Node{"agent-1", "agent-2"}

	for seed := range long.Seeds(t, long.Or(t, 100, 2)) {
		random := rand.New(rand.NewPCG(seed, 0))
		l := newLandlord(t, seed, 30-int(seed%25), agents...) // short lists are not cached
		c := l.cluster

		for range 8 {
			switch agent := agents[random.IntN(len(agents))]; random.IntN(6) {
			case 0:
				c.Network().Break(agent, "master")
			case 1:
				c.RestartAgent(agent)
			case 2:
				c.Kill("master")
				c.AddMaster(master.Config{})
			}

			l.changeRoles(random.IntN(7), 1+random.IntN(5)) // some node may miss it
			c.Advance(30 * time.Second)

			l.changeRoles(1, 1)
			l.launch()
		}

		c.Kill("master")
		c.Kill("scheduler-1")
		for _, agent := range agents {
			c.RestartAgent(agent)
		}
		c.AddMaster(master.Config{})
		c.Advance(time.Minute)
		require.NoError(t, c.Check())

		recovered := c.Master().Frameworks()[0].Info
		require.ElementsMatch(t, l.info.Roles, recovered.Roles, "seed %d", seed)

		running := map[msg.TaskID]role.Name{}
		for _, row := range c.Master().Tasks() {
			require.Equal(t, msg.TaskRunning, row.State, "seed %d", seed)
			running[row.ID] = row.Role
		}
		require.Equal(t, l.launched, running, "seed %d", seed)
	}
}
