package master

import "github.com/proffer-go/proffer/offer"

// GoneAgents lists the agents that operators marked gone, sorted by id.
func (m *Machine) GoneAgents() []offer.AgentID {
	_, _, gone := m.queries().absentAgents()
	return mapped(gone, func(a GoneRow) offer.AgentID { return a.ID })
}
