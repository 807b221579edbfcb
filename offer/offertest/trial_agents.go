package offertest

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/inproc"
)

// This file has the faults that make agents as untidy as real ones. They last for a whole run, and name a role in place of a node.

// WithSharedRole tells [CheckScheduler] that others may reserve resources in the scheduler's role. An added run then offers it another
// framework's reservation and volume, and to release those is a [MisusedOffer]. A scheduler that makes reservations also meets static ones.
//
// Leave this option out if the role belongs to your scheduler alone, so that it may release every reservation of the role. The
// foreign volume is then in the parent role, if there is one.
func WithSharedRole() Option { return func(c *config) { c.sharedRole = true } }

func changesAgents(kind inproc.Kind) bool {
	return kind == extraResources || kind == reservedAgents || kind == foreignVolumes
}

// neighbor is the principal of another framework, and the id of its volumes.
const neighbor = "another-framework"

var (
	crumbs          = resource.MustParse("cpus:0.05;mem:16;disk:16") // too little for most tasks
	customResources = resource.MustParse("licenses:2;vlans:[1-9];devices:{a,b}")
	neighborsDisk   = resource.MustParse("disk:32") // for its volume
)

// agentChanges plans the changes of agents for the schedulers of a run without faults.
func (o outcome) agentChanges() (faults inproc.Schedule) {
	if o.scripted {
		return nil
	}
	add := func(kind inproc.Kind, owner role.Name) {
		if f := (inproc.Fault{Kind: kind, A: msg.Node(owner)}); !slices.Contains(faults, f) {
			faults = append(faults, f)
		}
	}

	// A scheduler that reserves in a role of its own may take every reservation there for one that it has made.
	meetsStaticReservations := o.cfg.sharedRole || !o.reserves
	for _, l := range o.launches {
		if l.role.IsDefault() || !meetsStaticReservations {
			add(extraResources, role.Default)
		} else {
			add(extraResources, l.role)
			add(reservedAgents, l.role)
		}

		if o.cfg.sharedRole && !l.role.IsDefault() {
			add(foreignVolumes, l.role)
		}
		if parent, ok := l.role.Parent(); ok && !slices.Contains(o.roles, parent) {
			add(foreignVolumes, parent)
		}
	}
	return faults
}

// checkAgentChange returns an error if a line of WithFaults cannot change the agents.
func checkAgentChange(f inproc.Fault) error {
	owner, err := role.Parse(string(f.A))
	switch {
	case err != nil:
		return err
	case f.At != 0:
		return fmt.Errorf("%s lasts for the whole run, so its time must be 0s", f.Kind)
	case owner.IsDefault() && f.Kind != extraResources:
		return fmt.Errorf("nobody can reserve for the role %s; name another", owner)
	}
	return nil
}

// changesOfAgents returns those of the run's faults that change its agents.
func (c config) changesOfAgents() inproc.Schedule {
	if c.replay == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(*c.replay), func(f inproc.Fault) bool { return !changesAgents(f.Kind) })
}

// withChangedAgents returns the settings with the agents that the run's faults ask for.
func (c config) withChangedAgents() config {
	for _, f := range c.changesOfAgents() {
		c.agents = slices.Clone(c.agents)
		for i, a := range c.agents {
			c.agents[i].info.Resources = changedTotal(a.info.Resources, f.Kind, role.Name(f.A))
		}
	}
	return c
}

// changedTotal never takes anything from the role, so all tasks still fit.
func changedTotal(total resource.Resources, kind inproc.Kind, owner role.Name) resource.Resources {
	switch kind {
	case extraResources:
		isNew := func(e resource.Resource) bool { return total.Named(e.Name).IsEmpty() }
		return total.Add(customResources.Filter(isNew)).Add(strayPort(total)).Add(reservedFor(owner, crumbs))
	case reservedAgents:
		open := total.Unreserved().NonRevocable()
		return total.SubSaturating(open).Add(reservedFor(owner, open)).Add(crumbs)
	}
	return total.Add(crumbs).Add(neighborsDisk)
}

// strayPort returns a port that does not touch the agent's ranges. It comes first if there is room, so that the first range is too short.
func strayPort(total resource.Resources) resource.Resources {
	ranges, _ := total.Ranges("ports")
	port := ranges.Last() + 2
	if all := slices.Collect(ranges.All()); len(all) > 0 && all[0].Begin > 2 {
		port = all[0].Begin - 2
	}

	stray, _ := resource.Parse(fmt.Sprintf("ports:[%d-%[1]d]", port)) // empty if the agent has every port
	return stray
}

// reservedFor returns r with a static reservation. Nobody can reserve for the default role, so then it returns r.
func reservedFor(owner role.Name, r resource.Resources) resource.Resources {
	reserved, err := r.PushReservation(resource.Reservation{Type: resource.Static, Role: owner})
	if err != nil {
		return r
	}
	return reserved
}

// addForeignVolumes reserves what the fault has added to each agent for another framework, and makes a volume there.
func (r *trial) addForeignVolumes(f inproc.Fault) {
	ops, err := neighborsOperations(role.Name(f.A))
	if err != nil {
		r.t.Fatalf("WithFaults: %q: %v", f, err)
	}

	for _, a := range r.c.agents {
		for _, op := range ops {
			if err := r.c.Operate(msg.ChangeAgent{Agent: offer.AgentID(a.name), Op: op}); err != nil {
				r.t.Fatalf("WithFaults: %q: %v", f, err)
			}
		}
	}
}

func neighborsOperations(owner role.Name) ([]reservation.Op, error) {
	labels := []resource.Label{{Key: "owner", Value: new(neighbor)}}
	theirs := resource.Reservation{Type: resource.Dynamic, Role: owner, Principal: new(neighbor), Labels: labels}
	reserved, err := crumbs.Add(neighborsDisk).PushReservation(theirs)
	if err != nil {
		return nil, err
	}

	disk := neighborsDisk.Item(0).Resource()
	disk.Reservations = []resource.Reservation{theirs}
	disk.Disk = &resource.Disk{
		Persistence: &resource.Persistence{ID: neighbor, Principal: new(neighbor)},
		Volume:      &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite},
	}
	volume, err := resource.New(disk)
	return []reservation.Op{reservation.Reserve{Resources: reserved}, reservation.Create{Volumes: volume}}, err
}

// takenFromNeighbor returns the other framework's reservations or volumes that op releases.
func takenFromNeighbor(op reservation.Op) resource.Resources {
	switch op := op.(type) {
	case reservation.Destroy:
		return op.Volumes.Filter(func(e resource.Resource) bool { return e.IsPersistentVolume() && e.Disk.Persistence.ID == neighbor })
	case reservation.Unreserve:
		return op.Resources.Reserved().Filter(func(e resource.Resource) bool {
			principal := e.Reservations[len(e.Reservations)-1].Principal
			return principal != nil && *principal == neighbor
		})
	}
	return resource.Resources{}
}
