package simulate

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// pauses checks that a pause costs no task (docs/failures.md §7):
//
//   - After a master's pause, no running task is reported as lost, and no framework is removed. A killed master would do neither.
//   - The same holds after a pause of an agent or scheduler that is too short to end its links.
//   - A master that lost its lead in a pause reports no running task as lost, also to a scheduler that still listens to it.
//
// A loss is accepted if something else has disturbed the task's agent, its framework or the masters lately.
type pauses struct {
	nothing
	w         *world
	any       offer.Time              // until when a loss may come from a pause
	paused    map[msg.Node]offer.Time // when the latest pause of each node ends
	disturbed map[msg.Node]offer.Time // until when a loss may have another cause; "" stands for all nodes
}

const (
	// aftermath is how long a fault may have effects after its end. It is longer than the pings, and than the longest wait before a
	// node connects again.
	aftermath = 3 * time.Minute
	// shortPause is a pause that ends no link.
	shortPause = 25 * time.Second
)

func newPauses(w *world) *pauses {
	return &pauses{w: w, paused: map[msg.Node]offer.Time{}, disturbed: map[msg.Node]offer.Time{}}
}

func (*pauses) name() string { return "pause costs a task" }

func (p *pauses) disturb(n msg.Node, d time.Duration) {
	p.disturbed[n] = max(p.disturbed[n], p.w.c.Now().Add(d+aftermath))
}

func (p *pauses) isMaster(n msg.Node) bool { return slices.Contains(p.w.masters, n) }

func (p *pauses) fault(f inproc.Fault, begins bool) {
	if !begins {
		return
	}
	now := p.w.c.Now()
	if f.Kind == inproc.Pause {
		follows := p.paused[f.A].Add(shortPause) > now
		p.paused[f.A] = max(p.paused[f.A], now.Add(f.For))
		p.any = max(p.any, now.Add(f.For+aftermath))
		if p.isMaster(f.A) || f.For <= shortPause && !follows {
			return
		}
	}
	node := f.A
	if p.isMaster(node) {
		node = f.B // "" unless the fault is on a link
	}
	p.disturb(agentOf(node), f.For+f.By)
}

// died: an agent or scheduler that ends may lose its tasks. It disturbs them until it is back.
func (p *pauses) died(n msg.Node) {
	if !p.isMaster(n) && agentOf(n) == n {
		p.disturb(n, max(p.w.away[n].Sub(p.w.c.Now()), 0))
	}
}

// asked: operators may end tasks.
func (p *pauses) asked(_ int, call msg.OperatorCall) {
	switch c := call.(type) {
	case msg.MarkAgentGone:
		p.disturbAgent(c.Agent)
	case msg.DrainAgent:
		p.disturbAgent(c.Agent)
	case msg.StartMaintenance:
		for _, m := range c.Machines {
			p.disturb(msg.Node(m.Hostname), 0)
		}
	}
}

// answered: a paused master carries out a call long after it was made.
func (p *pauses) answered(n int, call msg.OperatorCall, _ error) error {
	p.asked(n, call)
	return nil
}

func (p *pauses) disturbAgent(id offer.AgentID) {
	if n := p.w.nodeOf(id); n != "" {
		p.disturb(n, 0)
	}
}

func (p *pauses) calm(nodes ...msg.Node) bool {
	return !slices.ContainsFunc(nodes, func(n msg.Node) bool { return p.disturbed[n] > p.w.c.Now() })
}

func (p *pauses) observe(o host.Observation) error {
	if p.any < p.w.c.Now() || p.w.closing {
		return nil
	}
	switch x := o.What.(type) {
	case host.MasterEvent:
		if e, ok := x.Event.(master.FrameworkRemoved); ok && p.w.leads(o.Node) && p.blameless(e.Framework) {
			return fmt.Errorf("%s removes %s, whose scheduler runs and had no fault: %s", o.Node, p.w.tenant(string(e.Framework)).spec.Name, e.Why)
		}
	case host.Delivered:
		switch b := x.Body.(type) {
		case msg.Update:
			return p.reported(x.From, o.Node, b.Status)
		case msg.ShutdownFramework:
			if p.blameless(b.Framework) && p.calm(o.Node) {
				return fmt.Errorf("%s tells %s to end the tasks of %s, whose scheduler runs and had no fault", x.From, o.Node, b.Framework)
			}
		}
	}
	return nil
}

// blameless reports whether a framework is in use, and only pauses have happened to it lately.
func (p *pauses) blameless(id offer.FrameworkID) bool {
	t := p.w.tenant(string(id))
	return t != nil && !t.ended && p.calm("", msg.Node(t.spec.Name))
}

// reported checks a status that a scheduler gets.
func (p *pauses) reported(from, to msg.Node, s msg.TaskStatus) error {
	t := p.w.tenant(string(to))
	if t == nil || s.Source != msg.SourceMaster || !s.State.Terminal() && s.State != msg.TaskUnreachable && s.State != msg.TaskUnknown {
		return nil
	}
	for _, player := range p.w.players {
		if _, runs := player.running[s.Task]; !runs || player.info.Framework.ID != t.id || !p.calm(player.info.Agent) {
			continue
		}
		switch woke := p.paused[from] > 0 && p.w.c.Now() < p.paused[from].Add(shortPause); {
		case woke && !p.w.leads(from):
			return fmt.Errorf("%s lost its lead in a pause, and tells %s that %s is %s (%s); it runs on %s", from, to, s.Task, s.State, s.Reason, player.info.Agent)
		case p.calm("", to):
			return fmt.Errorf("%s tells %s that %s is %s (%s); it runs on %s, which had no fault", from, to, s.Task, s.State, s.Reason, player.info.Agent)
		}
	}
	return nil
}
