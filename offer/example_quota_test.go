package offer_test

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// The research team gets at least 20 cpus. Nobody of it is there yet, so sales is offered all but these.
func ExampleAllocator_SetQuota_atLeast() {
	must := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	a, err := offer.New(offer.Config{})
	must(err)
	now := offer.Time(0)
	must(a.AddAgent(now, offer.AgentSpec{ID: "a1", Total: resource.MustParse("cpus:64")}))

	research, err := quota.Parse("research", "cpus:20", "cpus:40") // at least, at most
	must(err)
	must(a.SetQuota(now, []quota.Config{research}, false))

	must(a.AddFramework(now, offer.FrameworkSpec{ID: "shop", Roles: []role.Name{"sales"}}))
	due, _ := a.NextDeadline()
	var batch offer.Batch
	a.Poll(due, &batch)
	fmt.Println(batch.Offers[0].Framework, "is offered", batch.Offers[0].Resources)
	// Output:
	// shop is offered cpus:44
}
