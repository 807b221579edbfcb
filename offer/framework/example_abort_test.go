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

// broken has detected an inconsistency in its own state.
type broken struct{ framework.NopScheduler }

func (broken) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	d.Abort()
	err := framework.Answer(d, framework.Reply{}, offers[0]) // too late
	fmt.Println(err)
}

// Use Abort in a scheduler that must not continue. No callback follows, and all calls do nothing. Its offers are
// returned. Its framework stays for the failover timeout, as if the process had died.
func ExampleDriver_abort() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:4;mem:1024")}, nil)
	c.AddScheduler(msg.FrameworkInfo{Name: "broken", Roles: []role.Name{"web"}, FailoverTimeout: time.Hour}, broken{})
	c.Advance(time.Minute)
	fmt.Println("offers:", len(c.Master().Snapshot().Offers), "frameworks:", len(c.Master().Snapshot().Frameworks))
	// Output:
	// framework: driver is aborted; the call did nothing
	// offers: 0 frameworks: 1
}
