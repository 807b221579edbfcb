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

// roles prints the role of each offer.
type roles struct{ framework.NopScheduler }

func (roles) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		fmt.Println(o.Role, "is offered", o.Resources)
		framework.Answer(d, framework.Reply{RefuseFor: time.Hour}, o)
	}
}

// A running framework gets another role without a new subscription. It keeps its tasks and resources.
func ExampleDriver_updateFramework() {
	c := inproc.NewCluster(1)
	defer c.Close()
	c.AddMaster(master.Config{})
	c.AddAgent("agent-1", msg.AgentInfo{Resources: resource.MustParse("cpus:4;mem:1024")}, nil)
	info := msg.FrameworkInfo{Name: "shop", Roles: []role.Name{"web"}}
	d := c.AddScheduler(info, roles{})
	c.Advance(10 * time.Second)

	info.Roles = append(info.Roles, "batch")
	if err := d.UpdateFramework(info); err != nil {
		fmt.Println(err)
	}
	c.Advance(10 * time.Second)
	// Output:
	// web is offered cpus:4; mem:1024
	// batch is offered cpus:4; mem:1024
}
