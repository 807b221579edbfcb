package offer_test

import (
	"fmt"
	"log"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// prodFirstOffSpot serves the team prod first, but never on a spot machine. It offers the agent with the fewest free cpus first.
func prodFirstOffSpot() offer.Policy {
	tiers := map[role.Name]int{"prod": 1}
	return offer.Ranking{
		Cost:     func(g offer.Agent) float64 { return g.Free().Quantity("cpus").Float() },
		Priority: func(_ offer.FrameworkID, r role.Name) int { return tiers[r.Top()] },
		Allow: func(r role.Name, g offer.Agent) bool {
			_, spot := g.Attributes().First("spot")
			return !spot || r.Top() != "prod"
		},
	}
}

// A policy of three functions decides who gets the owned machine, and who gets the rented one.
func ExampleRanking() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	a, err := offer.New(offer.Config{Policy: prodFirstOffSpot()})
	check(err)
	spot, err := resource.ParseAttributes("spot:yes")
	check(err)
	check(a.AddAgent(0, offer.AgentSpec{ID: "own", Total: resource.MustParse("cpus:2;mem:2048")}))
	check(a.AddAgent(0, offer.AgentSpec{ID: "rented", Total: resource.MustParse("cpus:8;mem:8192"), Attributes: spot}))
	check(a.AddFramework(0, offer.FrameworkSpec{ID: "builds", Roles: []role.Name{"dev"}}))
	check(a.AddFramework(0, offer.FrameworkSpec{ID: "shop", Roles: []role.Name{"prod"}}))

	var batch offer.Batch
	a.Poll(offer.Time(time.Second), &batch)
	for _, o := range batch.Offers {
		fmt.Println(o.Framework, "is offered", o.Agent)
	}
	fmt.Println(a.Explain("shop", "prod", "rented"))
	// Output:
	// shop is offered own
	// builds is offered rented
	// agent "rented" is not in the pool of role "prod": the policy does not allow it there
}
