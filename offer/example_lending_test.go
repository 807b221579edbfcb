package offer_test

import (
	"fmt"
	"log"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A program with only an allocator stops the borrowers itself, before it starts a regular task.
func Example_lending() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	rules := offer.DefaultRules(offer.V2)
	rules.Lend = time.Minute
	a, err := offer.New(offer.Config{Rules: rules})
	check(err)
	var now offer.Time
	check(a.AddAgent(now, offer.AgentSpec{ID: "big", Total: resource.MustParse("cpus:8;mem:8192")}))

	// launch adds a framework, which takes these resources of its first offer.
	launch := func(f offer.FrameworkID, caps offer.Capability, takes string) offer.Allocation {
		check(a.AddFramework(now, offer.FrameworkSpec{ID: f, Roles: []role.Name{role.Name(f)}, Capabilities: caps}))
		var out offer.Batch
		for len(out.Offers) == 0 {
			now, _ = a.NextDeadline()
			a.Poll(now, &out)
		}
		where, err := a.Answer(now, offer.Reply{Used: resource.MustParse(takes)}, out.Offers[0].ID)
		check(err)
		return where
	}
	borrower := launch("render", offer.Preemptible, "cpus:8;mem:4096") // four tasks
	task := offer.Task{Allocation: borrower, Resources: resource.MustParse("cpus:2;mem:1024"), Started: now}
	owner := launch("web", 0, "cpus:3;mem:1024")

	g, _ := a.Agent(owner.Agent)
	for ; !g.Overbooked.IsEmpty(); g, _ = a.Agent(owner.Agent) {
		fmt.Println(g.Overbooked, "is overbooked: stop a task of", borrower.Framework)
		check(a.ReleaseTask(now, task)) // when its processes are gone
	}
	fmt.Println("start web;", g.Borrowed.Quantities(), "is still borrowed")
	// Output:
	// cpus:3 is overbooked: stop a task of render
	// cpus:1 is overbooked: stop a task of render
	// start web; cpus:4; mem:2048 is still borrowed
}
