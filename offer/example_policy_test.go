package offer_test

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// wholeAgents serves the guarantees, and then offers all that is left of an agent to the client with the lowest share.
type wholeAgents struct{}

func (wholeAgents) Plan(c *offer.Cycle) {
	for g := range c.Agents() {
		c.FillGuarantees(g)
	}

	for g := range c.Agents() {
		var last []offer.Client // they have just declined this agent, and could starve the others
		for cl := range c.Clients(g) {
			if c.View(g, cl).HadTurn {
				last = append(last, cl)
			} else {
				c.Grant(g, cl, offer.Want{Whole: true})
			}
		}
		for _, cl := range last {
			c.Grant(g, cl, offer.Want{Whole: true})
		}
	}
}

// A policy with its own Plan decides a whole allocation cycle. Test yours with offertest.CheckPolicy.
func ExamplePolicy() {
	rules := offer.DefaultRules(offer.V2)
	rules.CapOffers = false // the policy wants to offer whole agents
	a, err := offer.New(offer.Config{Rules: rules, AgentOrder: offer.OrderByName, Policy: wholeAgents{}})
	if err != nil {
		fmt.Println(err)
		return
	}
	_ = a.AddFramework(0, offer.FrameworkSpec{ID: "F1", Roles: []role.Name{"a"}})
	_ = a.AddFramework(0, offer.FrameworkSpec{ID: "F2", Roles: []role.Name{"b"}})
	for _, id := range []offer.AgentID{"a1", "a2"} {
		_ = a.AddAgent(0, offer.AgentSpec{ID: id, Total: resource.MustParse("cpus:4;mem:1024")})
	}
	due, _ := a.NextDeadline()
	var batch offer.Batch
	a.Poll(due, &batch)
	for _, o := range batch.Offers {
		fmt.Println(o.Agent, o.Framework)
	}
	// Output:
	// a1 F1
	// a2 F2
}
