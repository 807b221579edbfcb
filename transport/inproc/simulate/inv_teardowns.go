package simulate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// teardowns: a master that removes a framework tells each connected agent that knows it, in the same step. An agent knows a framework if it
// would report it, or if its link has carried the description, which may be cached or still on its way.
type teardowns struct {
	nothing
	w        *world
	sessions map[msg.Node]*agentSession // the latest of each agent

	removed []offer.FrameworkID // in this step
	by      msg.Node
	told    map[shutdownOrder]bool
}

// agentSession lasts from a master's welcome until either end notices that the link is down.
type agentSession struct {
	master    msg.Node
	isHeard   bool // the welcome has arrived
	described map[offer.FrameworkID]bool
}

type shutdownOrder struct {
	agent     msg.Node
	framework offer.FrameworkID
}

func newTeardowns(w *world) *teardowns {
	return &teardowns{w: w, sessions: map[msg.Node]*agentSession{}, told: map[shutdownOrder]bool{}}
}

func (*teardowns) name() string { return "teardown omits an agent" }

func (t *teardowns) died(n msg.Node) {
	maps.DeleteFunc(t.sessions, func(agent msg.Node, s *agentSession) bool { return agent == n || s.master == n })
}

func (t *teardowns) observe(o host.Observation) error {
	switch x := o.What.(type) {
	case host.Sent:
		t.sent(o.Node, x.To, x.Body)
	case host.Lost: // the link is about to break
		t.disconnect(o.Node, x.To)
	case host.LinkDown:
		t.disconnect(o.Node, x.Peer)
		t.disconnect(x.Peer, o.Node)
	case host.Delivered:
		if s := t.session(x.From, o.Node); s != nil {
			s.isHeard = true
		}
	case host.MasterEvent:
		if e, ok := x.Event.(master.FrameworkRemoved); ok {
			t.removed = append(t.removed, e.Framework)
			t.by = o.Node
		}
	}
	return nil
}

// session returns nil unless the two nodes have one.
func (t *teardowns) session(leader, agent msg.Node) *agentSession {
	if s := t.sessions[agent]; s != nil && s.master == leader {
		return s
	}
	return nil
}

func (t *teardowns) disconnect(leader, agent msg.Node) {
	if t.session(leader, agent) != nil {
		delete(t.sessions, agent)
	}
}

func (t *teardowns) sent(from, to msg.Node, body msg.Message) {
	described := map[offer.FrameworkID]bool{}
	if s := t.session(from, to); s != nil {
		described = s.described
	}

	switch b := body.(type) {
	case msg.AgentRegistered, msg.AgentReregistered:
		t.sessions[to] = &agentSession{master: from, described: map[offer.FrameworkID]bool{}}
	case msg.RunTasks:
		described[b.Framework.ID] = true
	case msg.FrameworkUpdated:
		described[b.Framework.ID] = true
	case msg.ShutdownFramework:
		delete(described, b.Framework)
		t.told[shutdownOrder{to, b.Framework}] = true
	}
}

func (t *teardowns) stepped() error {
	defer clear(t.told)

	removed := t.removed
	t.removed = nil
	if len(removed) == 0 || !t.w.leads(t.by) || t.w.c.Master() == nil {
		return nil
	}

	for _, a := range t.w.c.Master().Agents() {
		for _, id := range removed {
			if !t.told[shutdownOrder{a.Node, id}] && t.knows(a, id) {
				return fmt.Errorf("%s removes %s, and does not tell %s, which knows it", t.by, id, a.Node)
			}
		}
	}
	return nil
}

// knows reports false for an agent without a session, because it is told when it returns.
func (t *teardowns) knows(a master.AgentReport, id offer.FrameworkID) bool {
	s := t.session(t.by, a.Node)
	machine := t.w.c.Agent(a.Node)
	if s == nil || machine == nil || !a.Connected {
		return false
	}

	wouldReport := slices.ContainsFunc(machine.Frameworks(), func(f msg.FrameworkInfo) bool { return f.ID == id })
	return s.described[id] || s.isHeard && wouldReport
}
