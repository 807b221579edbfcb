package runner

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
)

// PortLabel has Spec.Port in each task, if that is set. The resources do not show which of their ports it is.
const PortLabel = "proffer/port"

// maxPortVariables keeps a task small that asks for a whole range of ports.
const maxPortVariables = 1000

// jobNeeds returns the needs of one task for package batch.
func (s *Spec) jobNeeds() resource.Resources {
	if s.Port == 0 {
		return s.memberNeeds()
	}
	return s.memberNeeds().Add(batch.Port(s.Port))
}

// portsOf returns the first ports of a task, in the order of PORT0, PORT1, and so on.
func (s *Spec) portsOf(has resource.Resources) (all []string) {
	if s.Port != 0 {
		all = append(all, strconv.Itoa(int(s.Port)))
	}
	for r := range s.otherPorts(has).All() {
		for port := r.Begin; port <= r.End && len(all) < maxPortVariables; port++ {
			all = append(all, strconv.FormatUint(port, 10))
		}
	}
	return all
}

// otherPorts returns the ports of a task without Port.
func (s *Spec) otherPorts(has resource.Resources) resource.Ranges {
	ports, _ := has.Ranges("ports")
	if s.Port == 0 {
		return ports
	}
	certain, _ := resource.NewRanges(resource.Range{Begin: uint64(s.Port), End: uint64(s.Port)}) // it is valid
	return ports.Sub(certain)
}

// hasPort reports whether resources have Port, if that is set.
func (s *Spec) hasPort(in resource.Resources) bool {
	ports, _ := in.Ranges("ports")
	return s.Port == 0 || s.otherPorts(in).Size() < ports.Size()
}

// portReason returns a reason if no agent has Port free.
func (s *Spec) portReason(all master.AgentsResult) (reason string, never bool) {
	if s.Port == 0 {
		return "", false
	}
	suitable, user := s.suitableAgents(all), ""
	for _, a := range all.Agents {
		if slices.Contains(suitable, a.Info.ID) {
			if !s.hasPort(a.Allocated.Unallocate()) {
				return "", false
			}
			user = a.Info.Hostname
		}
	}
	if user != "" {
		return fmt.Sprintf("another task uses port %d on %s", s.Port, user), false
	}
	anyPort := *s
	anyPort.Port = 0
	if all = withoutDrains(all); len(s.suitableAgents(all)) > 0 || len(anyPort.suitableAgents(all)) == 0 {
		return "", false
	}
	return fmt.Sprintf("no agent that could run it offers port %d to role %q; proffer agent --resources sets the ports",
		s.Port, s.Role), true
}
