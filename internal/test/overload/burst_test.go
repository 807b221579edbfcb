package overload

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
)

// crowd has every kind of peer. Each of its schedulers runs endless tasks, and those of package batch have a permanent backlog.
type crowd struct {
	sessions []*session
	callers  []*caller
}

const (
	agents  = 6
	perKind = 4

	// Each kind but batch runs one task, and batch fills the slots.
	crowdTasks = 4*perKind + agents
)

func (c *cluster) addCrowd(prefix string) *crowd {
	all := new(crowd)
	for i := range perKind {
		name := func(kind string) string { return fmt.Sprint(prefix, "-", kind, "-", i) }

		calls := c.addCaller(name("jobs"))
		all.callers = append(all.callers, calls)
		all.sessions = append(all.sessions,
			&calls.session,
			&c.addPlain(name("link"), c.overLink()).session,
			&c.addPlain(name("http"), c.overHTTP()).session,
			c.addBatch(name("batch"), agents),
			c.addReplicas(name("replicas")),
		)
	}
	return all
}

func areSubscribed(sessions ...*session) bool {
	return !slices.ContainsFunc(sessions, func(s *session) bool { return !s.subscribed.Load() })
}

// hasCaughtUp reports whether the master has all agents, and whether an input waits less than a second for it.
func (m *runningMaster) hasCaughtUp(ctx context.Context) bool {
	start := time.Now()
	registered := 0
	err := m.node.Do(ctx, func(machine *master.Machine) { registered = len(machine.Agents()) })

	return err == nil && registered == agents && time.Since(start) < time.Second
}

// docs/frameworks.md §1: all peers return at once to a new master, for which each input takes time. As many schedulers start meanwhile,
// without ids.
func TestABurstOfAllPeersEnds(t *testing.T) {
	for name, setup := range map[string]masterSetup{
		"it is behind for seconds": {perInput: 2 * time.Millisecond, perWelcome: 80 * time.Millisecond},
		"it is far behind":         {perInput: 10 * time.Millisecond, perWelcome: 300 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.startMaster(masterSetup{})
				for range agents {
					c.addAgent()
				}
				old := c.addCrowd("old")
				c.within(time.Minute, "the first tasks", func() bool { return c.started.Load() == crowdTasks })

				m := c.startMaster(setup)
				fresh := c.addCrowd("new")
				sessions := slices.Concat(old.sessions, fresh.sessions)

				// Each peer needs a link, a call and a welcome.
				necessary := time.Duration(agents+len(sessions)) * (2*setup.perInput + setup.perWelcome)
				time.Sleep(time.Second) // all notice the end of their links
				took := c.within(3*necessary, "the end of the burst", func() bool {
					return areSubscribed(sessions...) && m.hasCaughtUp(c.ctx)
				})
				t.Logf("the burst took %v, of which %v are necessary", time.Second+took, necessary)

				ctx, cancel := context.WithTimeout(c.ctx, 3*necessary)
				defer cancel()
				for _, s := range old.callers {
					_, err := echo.Do(ctx, s.jobs, s.job, 1)
					require.NoError(t, err, "new work runs")
				}

				time.Sleep(time.Minute) // longer than a new master waits for agents, and for frameworks without a failover timeout
				assert.Zero(t, c.killed.Load(), "killed tasks")
				assert.EqualValues(t, 2*crowdTasks-agents, c.started.Load(), "started tasks; the slots were full")
				assert.EqualValues(t, len(sessions), m.frameworks.Load(), "frameworks")
				assert.EqualValues(t, len(sessions), m.welcomes.Load(), "subscriptions that were carried out")
				assert.Zero(t, m.lostLinks.Load(), "links that were given up")
				assert.True(t, areSubscribed(sessions...))
			})
		})
	}
}
