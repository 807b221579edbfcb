package offertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// If a leader is killed or deposed, a standby takes over, and tasks continue.
// docs/failures.md §7
func TestStandbysFollow(t *testing.T) {
	bothWays(t, func(t *testing.T, start startFunc) {
		c, _ := running(t, start, offertest.WithStandbys(1))
		require.Equal(t, msg.Node("master"), c.Leader())
		c.KillLeader()
		c.Advance(10 * time.Second)
		require.Equal(t, msg.Node("standby-1"), c.Leader())
		c.CheckTask("task-1", msg.TaskRunning)
		c.StartMaster()
		c.DeposeLeader()
		c.Advance(10 * time.Second)
		require.Equal(t, msg.Node("master"), c.Leader(), "after its restart it came after the standby")
		c.CheckTask("task-1", msg.TaskRunning)
		c.CheckBooks()
		c.StartMaster()
		c.KillLeader()
		c.KillLeader()
		require.Empty(t, c.Leader())
	})
}

// If the registry fails, the leader announces nothing and resigns. If it is slow, agents wait longer to register.
// docs/failures.md §7
func TestRegistriesThatFail(t *testing.T) {
	bothWays(t, func(t *testing.T, start startFunc) {
		c := start(t)
		c.SlowCommits(5 * time.Second)
		c.AddAgent("late", "cpus:1;mem:64")
		c.Advance(4 * time.Second)
		require.Len(t, c.Snapshot().Master.Agents, 1)
		c.Advance(4 * time.Second)
		require.Len(t, c.Snapshot().Master.Agents, 2)
		c.FailCommits()
		c.AddAgent("later", "cpus:1;mem:64")
		c.Advance(2 * time.Second)
		require.Empty(t, c.Leader())
		c.HealCommits()
		c.StartMaster()
		c.Advance(2 * time.Minute)
		require.Len(t, c.Snapshot().Master.Agents, 3)
	})
}

// In production, standbys share etcd, and only a single master waits minutes for its disk.
func TestOnlyADeploymentWithStandbysReplacesALeaderWithASlowRegistry(t *testing.T) {
	for standbys, isReplaced := range map[int]bool{0: false, 2: true} {
		c := offertest.New(t, offertest.WithDeployment(offertest.DeployDaemons), offertest.WithStandbys(standbys))
		c.Advance(5 * time.Second)
		first := c.Leader()

		c.SlowCommits(30 * time.Second)
		c.AddAgent("late", "cpus:1;mem:128")
		c.Advance(25 * time.Second)
		c.HealCommits()
		c.Advance(time.Minute)

		require.NotEmpty(t, c.Leader())
		require.Equal(t, isReplaced, c.Leader() != first, "%d standbys", standbys)
	}
}
