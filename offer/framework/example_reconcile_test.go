package framework_test

import (
	"fmt"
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
	framework    offer.FrameworkID
	reservations []msg.OperationRef
}

// careful writes each operation down before it sends it.
type careful struct {
	framework.NopScheduler
	notes *notes
}

func (s careful) Registered(d framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	s.notes.framework = id
	if len(s.notes.reservations) > 0 { // from an earlier instance
		d.ReconcileOperations(s.notes.reservations...)
	}
}

func (s careful) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	if len(s.notes.reservations) > 0 {
		framework.Answer(d, framework.Reply{RefuseFor: time.Hour}, offers...)
		return
	}
	for _, o := range offers[1:] { // it needs only one
		framework.Answer(d, framework.Reply{RefuseFor: time.Hour}, o)
	}
	o := offers[0]
	principal := d.(framework.HostDriver).Framework().Principal
	op := msg.Reserve(resource.MustParse("disk(db):100", resource.DynamicBy(principal)))
	op.ID = "first"
	s.notes.reservations = []msg.OperationRef{{Operation: "first", Agent: o.Agent}, {Operation: "second", Agent: o.Agent}}
	framework.Answer(d, framework.Reply{Operations: []msg.Operation{op}}, o) // the scheduler dies before it sends the second
}

func (s careful) OperationUpdate(_ framework.Driver, x msg.OperationStatus) {
	fmt.Println(x.Operation, x.State, "to be acknowledged:", !x.UUID.IsZero())
}

// A scheduler dies between two operations. It had written down both. The next instance asks for them. It learns that
// the first one is done, and that the master does not know the second. It also gets the status of the first one that
// was never acknowledged.
func ExampleDriver_reconcileOperations() {
	c := inproc.NewClusterOn(inproc.Config{Seed: 1, Latency: 10 * time.Millisecond})
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:2;disk:500")}, nil)

	info := msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}, FailoverTimeout: time.Hour,
		Capabilities: msg.Capabilities{ReservationRefinement: true}}
	s := careful{notes: &notes{}}
	c.AddSchedulerAs("db-1", info, s)
	for len(s.notes.reservations) == 0 {
		c.Advance(time.Millisecond)
	}
	c.Advance(15 * time.Millisecond) // the agent has the operation, but its result is still on the way
	c.Kill("db-1")
	c.Advance(time.Second)

	info.ID = s.notes.framework
	c.AddSchedulerAs("db-2", info, s)
	c.Advance(time.Minute)
	// Output:
	// first OPERATION_FINISHED to be acknowledged: true
	// first OPERATION_FINISHED to be acknowledged: false
	// second OPERATION_UNKNOWN to be acknowledged: false
}
