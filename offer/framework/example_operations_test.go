package framework_test

import (
	"errors"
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

// ledger reserves disk with an operation that has an id, and retries if that fails. It writes a result down before it acknowledges it.
type ledger struct {
	framework.NopScheduler
	pending  msg.OperationRef // empty while no operation is on its way
	attempts int
	home     string // the machine of the first attempt; elsewhere a retry could make a second reservation
	reserved bool
	diskFull bool // results cannot be written down now
}

func (l *ledger) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	l.reconcile(d.(framework.HostDriver))
}

// reconcile asks for the operation every minute, because it can get lost on its way to the agent.
func (l *ledger) reconcile(d framework.HostDriver) {
	if l.pending.Operation != "" {
		d.ReconcileOperations(l.pending)
	}
	d.After(time.Minute, func() { l.reconcile(d) })
}

func (l *ledger) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	principal := d.(framework.HostDriver).Framework().Principal
	disk := resource.MustParse("disk(db):100", resource.DynamicBy(principal))
	for _, o := range offers {
		reply := framework.Reply{RefuseFor: time.Minute}
		switch offered := o.Resources.Unallocate(); {
		case l.reserved || l.pending.Agent == o.Agent || l.home != "" && l.home != o.Hostname:
		case offered.Contains(disk): // the agent has returned with a new id, and the result was lost
			l.reserved, l.pending = true, msg.OperationRef{}
		case offered.Contains(resource.MustParse("disk:100")):
			l.attempts++
			op := msg.Reserve(disk)
			op.ID = msg.OperationID(fmt.Sprint("keep-disk-", l.attempts))
			l.pending, l.home = msg.OperationRef{Operation: op.ID, Agent: o.Agent}, o.Hostname
			reply.Operations = []msg.Operation{op}
		}
		framework.Answer(d, reply, o)
	}
}

func (l *ledger) OperationUpdate(d framework.Driver, s msg.OperationStatus) {
	fmt.Println("told:", s.Operation, s.State)
	if l.diskFull {
		return // not written down, so not acknowledged
	}

	l.reserved = l.reserved || s.State == msg.OperationFinished
	if s.Operation == l.pending.Operation && (s.State.Terminal() || s.State == msg.OperationUnknown) {
		l.pending = msg.OperationRef{}
	}

	if err := d.AcknowledgeOperation(s); err != nil && !errors.Is(err, framework.ErrNoUUID) { // the master's own statuses have no uuid
		fmt.Println(err)
	}
}

// The result of an operation is sent again until it is acknowledged: after 10 seconds, and then at growing intervals.
// With ExplicitAck the scheduler decides when to acknowledge it. Here it waits until its own disk has stored the
// result.
func ExampleDriver_acknowledgeOperation() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:2;disk:500")}, nil)

	l := &ledger{diskFull: true}
	info := msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}, Capabilities: msg.Capabilities{ReservationRefinement: true}}
	c.AddScheduler(info, l, func(cfg *framework.SchedulerConfig) { cfg.ExplicitAck = true })
	c.Advance(15 * time.Second)
	fmt.Println("the disk has room again")
	l.diskFull = false
	c.Advance(time.Hour)
	// Output:
	// told: keep-disk-1 OPERATION_FINISHED
	// told: keep-disk-1 OPERATION_FINISHED
	// the disk has room again
	// told: keep-disk-1 OPERATION_FINISHED
}
