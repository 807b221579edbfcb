package proffer_test

import (
	"fmt"
	"testing"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/offertest"
)

// prodFirst offers each agent to the team prod first, unless prod has just declined it.
type prodFirst struct{}

func (prodFirst) Plan(c *offer.Cycle) {
	for g := range c.Agents() {
		c.FillGuarantees(g)
	}
	for g := range c.Agents() {
		for cl := range c.Clients(g) {
			if cl.Role() == "prod" && !c.View(g, cl).HadTurn {
				c.Grant(g, cl, offer.Want{Whole: true})
			}
		}
		c.ShareOut(g)
	}
}

// policyTest stands for your *testing.T, and prints its failures.
type policyTest struct{ testing.TB }

func (policyTest) Helper()                           {}
func (policyTest) Name() string                      { return "policy" }
func (policyTest) Errorf(format string, args ...any) { fmt.Printf(format+"\n", args...) }

// CheckPolicyOn tests a policy on your machines and teams. This one starves a team.
func Example_testPolicy() {
	t := policyTest{}
	offertest.CheckPolicyOn(t, func() offer.Policy { return prodFirst{} },
		offertest.Machines(3, "cpus:8;mem:8192", "zone:west"), offertest.Teams("prod", "dev"))
	// Output:
	// offertest: bounded unfairness: framework f2 of role dev starves: it runs 0.0 tasks on average, but its part is at least 2.0 of 4.0.
	//
	// The history, under DefaultRules(V1):
	//     the allocator pauses
	//     agent m1 joins with cpus:8; mem:8192 and the attributes zone=west
	//     framework f1 joins with role prod
	//     framework f2 joins with role dev
	//     the allocator resumes
	//     framework f1 always has tasks of cpus:2;mem:2048, and starts 1 on each offer
	//     framework f2 always has tasks of cpus:2;mem:2048, and starts 1 on each offer
	//     tasks start and end for 1m0s
	//     the running tasks are counted for 3m0s
	//
	// Check that a client moves back in the order when it holds more.
	//
	// To repeat it:
	//     offertest.ReplayPolicy(t, newPolicy, `
	//         pause
	//         add-agent agent=m1 resources=cpus:8;mem:8192 attributes=zone:west
	//         add-framework framework=f1 roles=prod least=none
	//         add-framework framework=f2 roles=dev least=none
	//         work framework=f1 unit=cpus:2;mem:2048 n=1
	//         work framework=f2 unit=cpus:2;mem:2048 n=1
	//         compete for=1m0s
	//         check-shares for=3m0s`)
	//
	// If you accept this, add the argument offertest.Fair.
}
