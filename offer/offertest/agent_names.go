package offertest

import (
	"cmp"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// withAgentID returns call with the id of its agent in place of the name.
func (c *Cluster) withAgentID(call msg.OperatorCall) msg.OperatorCall {
	switch x := call.(type) {
	case msg.ChangeAgent:
		x.Agent = c.agentID(x.Agent)
		return x
	case msg.DeactivateAgent:
		x.Agent = c.agentID(x.Agent)
		return x
	case msg.ReactivateAgent:
		x.Agent = c.agentID(x.Agent)
		return x
	case msg.MarkAgentGone:
		x.Agent = c.agentID(x.Agent)
		return x
	case msg.DrainAgent:
		x.Agent = c.agentID(x.Agent)
		return x
	case msg.GetState:
		if x.Only != nil {
			x.Only = new(*x.Only)
			x.Only.Agent = c.agentID(x.Only.Agent)
		}
		return x
	}
	return call
}

// agentID returns the latest id of the agent with this name, also if it is down. Any other text stays as it is.
func (c *Cluster) agentID(name offer.AgentID) offer.AgentID {
	c.events.mu.Lock()
	defer c.events.mu.Unlock()
	return cmp.Or(c.events.agentIDs[msg.Node(name)], name)
}

// noteAgentID keeps the id that a master gives to an agent.
func (e *events) noteAgentID(s host.Sent) {
	if m, ok := s.Body.(msg.AgentRegistered); ok {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.agentIDs[s.To] = m.Agent
	}
}
