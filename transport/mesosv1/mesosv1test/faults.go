package mesosv1test

import (
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
)

// The methods of this file wrap the methods of offertest.Cluster. See there for details.

// AddAgent adds an agent.
func (c *Cluster) AddAgent(name msg.Node, resources string) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.AddAgent(name, resources) })
}

// Finish ends a task with TASK_FINISHED.
func (c *Cluster) Finish(id msg.TaskID) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.Finish(id) })
}

// Fail ends a task with TASK_FAILED.
func (c *Cluster) Fail(id msg.TaskID, why string) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.Fail(id, why) })
}

// KillAgent ends an agent's machine with all tasks on it, as a power cut would. The master gives it up after 75 seconds or so.
func (c *Cluster) KillAgent(name msg.Node) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.KillAgent(name) })
}

// CrashAgent ends the process of an agent. Tasks of frameworks that checkpoint run on.
func (c *Cluster) CrashAgent(name msg.Node) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.CrashAgent(name) })
}

// RestartAgent starts an agent again, with its saved state.
func (c *Cluster) RestartAgent(name msg.Node) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.RestartAgent(name) })
}

// ReplaceAgent replaces an agent's machine with a new machine.
func (c *Cluster) ReplaceAgent(name msg.Node) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.ReplaceAgent(name) })
}

// StopAgent shuts an agent down cleanly: it ends its tasks and unregisters.
func (c *Cluster) StopAgent(name msg.Node) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.StopAgent(name) })
}

// KillLeader kills the leading master, which ends all subscriptions. Tasks keep running. The next leader is a standby
// (offertest.WithStandbys), or a master that StartMaster starts.
func (c *Cluster) KillLeader() {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.KillLeader() })
}

// DeposeLeader ends the lead of a master that is alive. It needs offertest.WithStandbys.
func (c *Cluster) DeposeLeader() {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.DeposeLeader() })
}

// StartMaster starts a master if no master runs. Otherwise it adds a standby.
func (c *Cluster) StartMaster() {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.StartMaster() })
}

// FailCommits makes every commit to the masters' registry fail, until HealCommits.
func (c *Cluster) FailCommits() {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.FailCommits() })
}

// SlowCommits makes every commit to the masters' registry take d longer, until HealCommits. The answer to an operator's change waits
// for its commit. In a bubble, hold no mutex during such a call. If another goroutine waits for it, the clock stops and the test hangs.
func (c *Cluster) SlowCommits(d time.Duration) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.SlowCommits(d) })
}

// HealCommits ends FailCommits and SlowCommits.
func (c *Cluster) HealCommits() {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.HealCommits() })
}

// SchedulerNode is the address of a framework's latest subscription, for Partition and the like. The framework is named by its
// FrameworkInfo.name.
func (c *Cluster) SchedulerNode(framework string) (n msg.Node) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { n = o.SchedulerNode(framework) })
	return n
}

// Partition cuts two nodes from each other until heal is called. Nodes are master, agents by their names, and SchedulerNode. The
// partition also holds for later subscriptions of that framework, as does a Stall.
func (c *Cluster) Partition(a, b msg.Node) (heal func()) {
	c.t.Helper()
	return c.separate(a, b, (*offertest.Cluster).Partition)
}

// Stall holds back the messages between two nodes until resume is called. Their links stay open.
func (c *Cluster) Stall(a, b msg.Node) (resume func()) {
	c.t.Helper()
	return c.separate(a, b, (*offertest.Cluster).Stall)
}

// LoseLink breaks the links between two nodes. A framework loses its subscription.
func (c *Cluster) LoseLink(a, b msg.Node) {
	c.t.Helper()
	c.Do(func(o *offertest.Cluster) { o.LoseLink(a, b) })
}

// separation is a lasting fault between two nodes.
type separation struct {
	a, b  msg.Node
	begin func(o *offertest.Cluster, a, b msg.Node) (end func())
	ends  []func()
}

// separate begins a fault, and returns the function that ends it.
func (c *Cluster) separate(a, b msg.Node, begin func(*offertest.Cluster, msg.Node, msg.Node) func()) func() {
	c.t.Helper()
	x, s := &separation{a: a, b: b, begin: begin}, c.sessions
	c.Do(func(o *offertest.Cluster) {
		x.ends = append(x.ends, begin(o, a, b))
		s.separations = append(s.separations, x)
	})
	return func() {
		c.Do(func(*offertest.Cluster) {
			s.separations = slices.DeleteFunc(s.separations, func(other *separation) bool { return other == x })
			for _, end := range x.ends {
				end()
			}
		})
	}
}

// inherit extends the faults of a framework's earlier subscriptions to its new one, which has another node.
func (s *sessions) inherit(o *offertest.Cluster, framework string) {
	node := o.SchedulerNode(framework)
	s.names[node] = framework
	for _, x := range s.separations {
		for _, pair := range [][2]msg.Node{{x.a, x.b}, {x.b, x.a}} {
			if name, is := s.names[pair[0]]; is && name == framework {
				x.ends = append(x.ends, x.begin(o, node, pair[1]))
			}
		}
	}
}
