package framework_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/inproc"
)

// ledger reserves disk with an operation that has an id. It writes the result down before it acknowledges it.
type ledger struct {
	framework.NopScheduler
	asked    bool
	diskFull bool
}

func (l *ledger) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	if l.asked {
		framework.Answer(d, framework.Reply{RefuseFor: time.Hour}, offers...)
		return
	}
	for _, o := range offers[1:] { // it needs only one
		framework.Answer(d, framework.Reply{RefuseFor: time.Hour}, o)
	}
	l.asked = true
	principal := d.(framework.HostDriver).Framework().Principal
	op := msg.Reserve(resource.MustParse("disk(db):100", resource.DynamicBy(principal)))
	op.ID = "keep-disk"
	framework.Answer(d, framework.Reply{Operations: []msg.Operation{op}}, offers[0])
}

func (l *ledger) OperationUpdate(d framework.Driver, s msg.OperationStatus) {
	fmt.Println("told:", s.Operation, s.State)
	if l.diskFull {
		return // not written down, so not acknowledged
	}
	if err := d.AcknowledgeOperation(s); err != nil {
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
	// told: keep-disk OPERATION_FINISHED
	// told: keep-disk OPERATION_FINISHED
	// the disk has room again
	// told: keep-disk OPERATION_FINISHED
}
