package offertest_test

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// assetFairness counts the sum of a user's shares of all resources.
func assetFairness(held, total resource.Quantities) (sum float64) {
	for name, q := range held.All() {
		sum += float64(q) / float64(total.Get(name))
	}
	return sum
}

// ceei is the competitive equilibrium from equal incomes. It gives the largest product of the users' numbers of tasks. All users have
// the same money, and buy resources at the prices at which demand meets supply.
type ceei struct {
	users []offer.FrameworkID
	tasks [][2]float64 // the first holding of each user: the parts of all cpus and of all memory that one task needs
	price float64      // of all cpus; all memory costs 1-price
}

func (p *ceei) Plan(c *offer.Cycle) {
	for g := range c.Agents() {
		c.FillGuarantees(g)
	}

	for g := range c.Agents() {
		clients, total := slices.Collect(c.Clients(g)), g.Total().Quantities()
		held := map[offer.FrameworkID][2]float64{}
		for _, cl := range clients {
			id, q := cl.Framework(), cl.Held()
			held[id] = [2]float64{float64(q.Get("cpus")) / float64(total.Get("cpus")), float64(q.Get("mem")) / float64(total.Get("mem"))}
			if !q.IsEmpty() && !slices.Contains(p.users, id) {
				p.users, p.tasks = append(p.users, id), append(p.tasks, held[id])
				p.findPrice()
			}
		}
		slices.SortStableFunc(clients, func(a, b offer.Client) int { // the user who has spent least buys next
			return cmp.Compare(p.cost(held[a.Framework()]), p.cost(held[b.Framework()]))
		})
		var last []offer.Client // they have just declined this agent
		for _, cl := range clients {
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

func (p *ceei) cost(parts [2]float64) float64 { return p.price*parts[0] + (1-p.price)*parts[1] }

// findPrice moves the price of the cpus to the part of all money that the users spend on cpus.
func (p *ceei) findPrice() {
	p.price = 0.5
	for range 500 {
		spent := 0.0
		for _, task := range p.tasks {
			spent += p.price * task[0] / p.cost(task)
		}
		p.price = spent / float64(len(p.tasks))
	}
}

// This prints the table of the DRF paper for its three policies (docs/policies.md §2). To test one policy, call CheckFairness.
func ExampleFairness() {
	var table offertest.Verdicts
	compare := func(name string, newConfig func() offer.Config) {
		verdicts, err := offertest.Fairness(name, newConfig)
		if err != nil {
			panic(err)
		}
		table = append(table, verdicts...)
	}

	rules := offer.DefaultRules(offer.V2)
	compare("DRF", func() offer.Config { return offer.Config{Rules: rules} })
	compare("asset fairness", func() offer.Config { return offer.Config{Rules: rules, Share: assetFairness} })
	compare("CEEI", func() offer.Config { return offer.Config{Rules: rules, Policy: &ceei{}} })
	fmt.Print(table)
}
