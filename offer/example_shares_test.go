package offer_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// sumOfShares is asset fairness: the share is the sum of the fractions, not the largest one.
func sumOfShares(held, total resource.Quantities) (sum float64) {
	for name, q := range held.All() {
		sum += float64(q) / float64(total.Get(name))
	}
	return sum
}

// Asset fairness in five lines. The role holds half of the cpus and a quarter of the memory.
func ExampleConfig_share() {
	a, _ := offer.New(offer.Config{Share: sumOfShares})
	_ = a.AddAgent(0, offer.AgentSpec{ID: "a1", Total: resource.MustParse("cpus:4;mem:4096"), Used: []offer.Use{
		{Framework: "web", Role: "site", Resources: resource.MustParse("cpus:2;mem:1024")},
	}})
	fmt.Println(a.Roles()[0].Share)
	// Output: 0.75
}

// Ann starts three frameworks, and Bob one. A role is divided by user, so Ann and Bob each get half of the machine.
func ExampleRules_byPrincipal() {
	a, _ := offer.New(offer.Config{})
	_ = a.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("cpus:6")})
	for _, id := range []offer.FrameworkID{"ann-1", "ann-2", "ann-3", "bob-1"} {
		_ = a.AddFramework(0, offer.FrameworkSpec{ID: id, Roles: []role.Name{"lab"}, Principal: string(id[:3])})
		_ = a.SetHint(0, id, "lab", &offer.Hint{Unit: resource.MustParseQuantities("cpus:1"), Count: 10})
	}
	var batch offer.Batch
	a.Poll(offer.Time(time.Second), &batch)
	for _, o := range batch.Offers {
		fmt.Println(o.Framework, o.Resources)
	}
	// Output:
	// ann-1 cpus:1
	// bob-1 cpus:3
	// ann-2 cpus:1
	// ann-3 cpus:1
}

// Ann's role has had half of the cluster of late. So Bob's role gets the free machine, although neither holds anything now.
func ExampleRules_halfLife() {
	rules := offer.DefaultRules(offer.V2)
	rules.HalfLife = 7 * 24 * time.Hour
	a, _ := offer.New(offer.Config{Rules: rules})
	_ = a.SetPastUse(0, offer.PastUse{Role: "ann", Share: .5})
	_ = a.AddFramework(0, offer.FrameworkSpec{ID: "a", Roles: []role.Name{"ann"}})
	_ = a.AddFramework(0, offer.FrameworkSpec{ID: "b", Roles: []role.Name{"bob"}})
	_ = a.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("cpus:4")})
	var batch offer.Batch
	a.Poll(offer.Time(time.Second), &batch)
	fmt.Println(batch.Offers[0].Role)
	fmt.Println(a.ExplainPast("a", "ann"))
	// Output:
	// bob
	// past use counts, so others get more: role "ann" has had 50 % of the cluster of late
}

// Ann's tasks fill both machines. Bob is due one of them, and it is kept for him when her first task ends.
func ExampleAllocator_KeptRoom() {
	a, _ := offer.New(offer.Config{})
	machine := resource.MustParse("cpus:4")
	for _, id := range []offer.AgentID{"a1", "a2"} {
		_ = a.AddAgent(0, offer.AgentSpec{ID: id, Total: machine, Used: []offer.Use{{Framework: "ann", Role: "lab", Resources: machine}}})
	}
	_ = a.AddFramework(0, offer.FrameworkSpec{ID: "ann", Roles: []role.Name{"lab"}})
	_ = a.AddFramework(0, offer.FrameworkSpec{ID: "bob", Roles: []role.Name{"lab"}})
	_ = a.SetHint(0, "bob", "lab", &offer.Hint{Unit: machine.Quantities(), Count: 10})

	now := offer.Time(time.Minute)
	where := offer.Allocation{Framework: "ann", Role: "lab", Agent: "a2"}
	_ = a.ReleaseTask(now, offer.Task{Allocation: where, Resources: resource.MustParse("cpus:1"), Started: 0})
	a.Poll(now.Add(time.Second), new(offer.Batch))
	for _, k := range a.KeptRoom() {
		fmt.Println(k.Framework, "is due", k.Due, "and holds", k.Holds, "- kept:", k.Agents)
	}
	// Output: bob is due cpus:4 and holds {} - kept: [a2]
}
