package batch_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

func TestEveryJobIDWorks(t *testing.T) {
	ids := []queue.JobID{"v", "v.0", "v.1", "v%2E1", "v.try-2", "v.0.try-2", "a/b", "a\\b", "a\nb", ".", "..", "\xff", "\xfe", "%marker-1",
		queue.JobID(strings.Repeat("é", 300)), queue.JobID(strings.Repeat("é", 301))}
	c := newSite(t, offertest.WithAgents(1, "cpus:100;mem:100000"))
	b := c.plainTeam("b")
	for round := range 2 {
		for _, id := range ids {
			j := queue.Job{ID: id, Role: "b", Needs: resource.MustParse(one)}
			if id == "v" {
				j.Count = 2
			}
			require.NoError(t, b.Submit(j, msg.TaskInfo{Name: "x", Command: &msg.CommandInfo{Value: "work"}}))
		}
		c.Advance(2 * time.Second)
		require.Len(t, c.Tasks(), len(ids)+1)
		if round == 0 {
			info := msg.FrameworkInfo{ID: c.Tasks()[0].Framework}
			c.KillScheduler("b")
			b = c.team("b", batch.Config{}, info)
		}
	}
	require.Len(t, c.starts["x"], len(ids)+1, "all were adopted")
	for _, k := range c.Tasks() {
		k.Finish()
	}
	c.Advance(time.Second)
	require.Len(t, b.ended, len(ids))
}

func TestRestart(t *testing.T) {
	for _, failover := range []bool{false, true} {
		for _, late := range long.OrFirst(t, 1, []time.Duration{time.Minute, 0}) {
			bothRules(t, func(t *testing.T, c *site) {
				submit := func(b *team) {
					b.submit(queue.Job{ID: "single"}, one, 0)
					b.submit(queue.Job{ID: "gang", Count: 3}, one, 0)
					b.submit(queue.Job{ID: "short"}, one, 10*time.Second)
				}
				b := c.plainTeam("b")
				submit(b)
				b.submit(queue.Job{ID: "forgotten"}, one, 0)
				c.Advance(5 * time.Second)
				info := msg.FrameworkInfo{ID: c.Task("single").Framework}
				c.KillScheduler("b")
				c.Advance(10 * time.Second)
				if failover {
					c.KillLeader()
					c.StartMaster()
				}
				b = c.team("b", batch.Config{}, info)
				c.Advance(late)
				submit(b)
				b.submit(queue.Job{ID: "new"}, one, 0)
				c.Advance(4 * time.Minute)
				require.ElementsMatch(t, []string{"single", "gang", "gang", "gang", "new"}, c.running())
				require.Len(t, c.starts["single"], 1)
				require.Len(t, c.starts["gang"], 3)
				require.Len(t, c.starts["short"], 1)
				require.Equal(t, msg.TaskFinished, b.ended["short"].State)
				require.NoError(t, b.Cancel("gang"))
				c.Advance(time.Second)
				require.Equal(t, msg.TaskKilled, b.ended["gang"].State)
			}, offertest.WithAgents(4, two))
		}
	}
}

func TestUnreachableAgent(t *testing.T) {
	for name, want := range map[string]struct {
		cfg    batch.Config
		starts int
		state  msg.TaskState
	}{
		"runs again":   {batch.Config{}, 2, msg.TaskFinished},
		"at most once": {batch.Config{AtMostOnce: true}, 1, msg.TaskUnreachable},
		"awaited":      {batch.Config{AwaitUnreachable: time.Hour}, 1, msg.TaskFinished},
		"not so long":  {batch.Config{AwaitUnreachable: time.Minute}, 2, msg.TaskFinished},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSite(t, offertest.WithAgents(2, one))
			b := c.team("b", want.cfg, msg.FrameworkInfo{Checkpoint: true, Capabilities: msg.Capabilities{PartitionAware: true}})
			b.submit(queue.Job{ID: "x"}, one, 5*time.Minute)
			c.Advance(time.Second)
			heal := c.Partition(c.Task("x").Agent, "master")
			c.Advance(3 * time.Minute)
			heal()
			c.Advance(90 * time.Second)
			require.LessOrEqual(t, len(c.Tasks()), 1)
			c.Advance(4 * time.Minute)
			require.Len(t, c.starts["x"], want.starts)
			require.Equal(t, want.state, b.ended["x"].State)
		})
	}
}

func TestJobsOutliveTheirAgents(t *testing.T) {
	for name, remove := range map[string]func(*site, msg.Node, offer.AgentID){
		"shutdown": func(c *site, name msg.Node, _ offer.AgentID) { c.StopAgent(name) },
		"drain": func(c *site, _ msg.Node, id offer.AgentID) {
			require.NoError(c.t, c.Operate(msg.DrainAgent{Agent: id}))
		},
		"gone": func(c *site, _ msg.Node, id offer.AgentID) {
			require.NoError(c.t, c.Operate(msg.MarkAgentGone{Agent: id}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSite(t, offertest.WithAgents(2, one))
			b := c.plainTeam("b")
			b.submit(queue.Job{ID: "x"}, one, 20*time.Second)
			c.Advance(2 * time.Second)
			remove(c, c.Task("x").Agent, c.Task("x").Info.Agent)
			c.Advance(40 * time.Second)
			require.Equal(t, msg.TaskFinished, b.ended["x"].State, b.ended)
		})
	}
}

func TestKilledJobEnds(t *testing.T) {
	c := newSite(t)
	b := c.plainTeam("b")
	b.submit(queue.Job{ID: "x"}, one, 0)
	c.Advance(2 * time.Second)
	c.Task("x").Send(msg.TaskStatus{State: msg.TaskKilled})
	c.Advance(6 * time.Second)
	require.Equal(t, msg.TaskKilled, b.ended["x"].State)
	require.Empty(t, c.running())
}
