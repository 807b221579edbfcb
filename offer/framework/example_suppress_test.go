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

// idle declines everything for a day.
type idle struct{ framework.NopScheduler }

func (idle) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		fmt.Println("offered", o.Resources)
		framework.Answer(d, framework.Reply{RefuseFor: 24 * time.Hour}, o)
	}
}

// A scheduler without work suppresses its offers, so that no resources wait for its answer. When it has work, it
// revives them. This also clears its refusals.
func ExampleDriver_suppress() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	d := c.AddScheduler(msg.FrameworkInfo{Name: "idle", Roles: []role.Name{"batch"}}, idle{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:4")}, nil)
	c.Advance(time.Minute) // one offer, which is declined

	d.Suppress() // for all its roles
	c.AddAgent("agent-2", msg.AgentInfo{Resources: resource.MustParse("cpus:8")}, nil)
	c.Advance(time.Hour)

	fmt.Println("work arrives")
	d.Revive()
	c.Advance(time.Minute)
	// Output:
	// offered cpus:4
	// work arrives
	// offered cpus:8
	// offered cpus:4
}
