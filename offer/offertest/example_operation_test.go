package offertest_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// reserver is the scheduler under test. It reserves disk for its role, with an operation that has an id.
// It ignores failures, unlike the supervisor of https://github.com/proffer-go/proffer/blob/main/docs/frameworks.md.
type reserver struct {
	framework.NopScheduler
	asked bool
}

func (r *reserver) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	if r.asked {
		framework.Answer(d, framework.Reply{RefuseFor: time.Hour}, offers...)
		return
	}
	for _, o := range offers[1:] { // it needs only one
		framework.Answer(d, framework.Reply{RefuseFor: time.Hour}, o)
	}
	r.asked = true
	principal := d.(framework.HostDriver).Framework().Principal
	op := msg.Reserve(resource.MustParse("disk(db):100", resource.DynamicBy(principal)))
	op.ID = "keep-disk"
	framework.Answer(d, framework.Reply{Operations: []msg.Operation{op}}, offers[0])
}

func (r *reserver) OperationUpdate(_ framework.Driver, s msg.OperationStatus) {
	fmt.Println("told:", s.Operation, s.State)
}

// Test a reservation. CheckOperation checks an operation with an id, as CheckTask checks a task, also after its end was
// acknowledged.
func ExampleCluster_CheckOperation() {
	t := &printing{}
	defer t.end()

	c := offertest.New(t, offertest.WithDeployment(offertest.DeployDaemons), offertest.WithAgents(1, "cpus:2;disk:500"))
	info := msg.FrameworkInfo{Name: "db", Roles: []role.Name{"db"}, Capabilities: msg.Capabilities{ReservationRefinement: true}}
	c.Scheduler(info, &reserver{})
	c.Advance(time.Second)
	c.CheckOperation("keep-disk", msg.OperationFinished)
	c.CheckOperation("keep-disk", msg.OperationFailed) // this check fails
	// Output:
	// told: keep-disk OPERATION_FINISHED
	// offertest: operation keep-disk is OPERATION_FINISHED, not OPERATION_FAILED
}
