package framework_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/inproc"
)

// notes has the data that a scheduler writes down before it acts. Its next instance uses them to ask for the results.
type notes struct {
	framework offer.FrameworkID
	pending   []msg.OperationRef // the operations without a result
	attempts  int
	finished  []offer.AgentID
}

// add writes down a new operation, and returns its id.
func (n *notes) add(agent offer.AgentID) msg.OperationID {
	n.attempts++
	id := msg.OperationID(fmt.Sprint("disk-", n.attempts))
	n.pending = append(n.pending, msg.OperationRef{Operation: id, Agent: agent})
	return id
}

// covers reports whether an agent has a pending or finished operation.
func (n *notes) covers(agent offer.AgentID) bool {
	isPending := slices.ContainsFunc(n.pending, func(r msg.OperationRef) bool { return r.Agent == agent })
	return isPending || slices.Contains(n.finished, agent)
}

// careful reserves disk on every machine. It writes each operation down before it sends it.
type careful struct {
	framework.NopScheduler
	notes *notes
}

func (s careful) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	s.notes.framework = id
	s.reconcile(d.(framework.HostDriver))
}

// reconcile asks every minute for the pending operations, also those of an earlier instance.
func (s careful) reconcile(d framework.HostDriver) {
	if len(s.notes.pending) > 0 {
		d.ReconcileOperations(slices.Clone(s.notes.pending)...)
	}
	d.After(time.Minute, func() { s.reconcile(d) })
}

func (s careful) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	principal := d.(framework.HostDriver).Framework().Principal
	disk := resource.MustParse("disk(db):100", resource.DynamicBy(principal))
	for _, o := range offers {
		reply := framework.Reply{RefuseFor: time.Minute}
		offered := o.Resources.Unallocate()
		hasDisk := s.notes.covers(o.Agent) || offered.Contains(disk) // an agent can return with a new id
		if !hasDisk && offered.Contains(resource.MustParse("disk:100")) {
			op := msg.Reserve(disk)
			op.ID = s.notes.add(o.Agent)
			reply.Operations = []msg.Operation{op}
		}
		framework.Answer(d, reply, o)
	}
}

func (s careful) OperationUpdate(_ framework.Driver, x msg.OperationStatus) {
	fmt.Println(x.Operation, x.State, "to be acknowledged:", !x.UUID.IsZero())
	i := slices.IndexFunc(s.notes.pending, func(r msg.OperationRef) bool { return r.Operation == x.Operation })
	isOver := x.State.Terminal() || x.State == msg.OperationUnknown
	if i < 0 || !isOver { // a result can come twice
		return
	}

	if x.State == msg.OperationFinished {
		s.notes.finished = append(s.notes.finished, s.notes.pending[i].Agent)
	}
	s.notes.pending = slices.Delete(s.notes.pending, i, i+1)
}

// A scheduler dies between two operations. It had written down both. The next instance asks for them. It learns that
// the first one is done, and that the master does not know the second, so it sends a third. It also gets the status of
// the first one that was never acknowledged.
func ExampleDriver_reconcileOperations() {
	c := inproc.NewClusterOn(inproc.Config{Seed: 1, Latency: 10 * time.Millisecond})
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:2;disk:500")}, nil)

	info := msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}, FailoverTimeout: time.Hour,
		Capabilities: msg.Capabilities{ReservationRefinement: true}}
	s := careful{notes: &notes{}}
	c.AddSchedulerAs("db-1", info, s)
	for len(s.notes.pending) == 0 {
		c.Advance(time.Millisecond)
	}
	c.Advance(15 * time.Millisecond) // the agent has the operation, but its result is still on the way
	c.Kill("db-1")
	c.AddAgent("agent-2", msg.AgentInfo{Resources: resource.MustParse("cpus:2;disk:500")}, nil)
	c.Advance(5 * time.Second)
	s.notes.add(c.Master().Agents()[1].Info.ID) // as if it had died before sending the second one

	info.ID = s.notes.framework
	c.AddSchedulerAs("db-2", info, s)
	c.Advance(2 * time.Minute)
	// Output:
	// disk-1 OPERATION_FINISHED to be acknowledged: true
	// disk-1 OPERATION_FINISHED to be acknowledged: false
	// disk-2 OPERATION_UNKNOWN to be acknowledged: false
	// disk-3 OPERATION_FINISHED to be acknowledged: true
}
