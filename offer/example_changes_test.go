package offer_test

import (
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A task goes through the allocator: its hint, its offer, its start and its end.
func ExampleNew() {
	a, err := offer.New(offer.Config{})
	if err != nil {
		log.Fatal(err)
	}
	needs := resource.MustParse("cpus:1;mem:128")
	if err := errors.Join(
		a.AddAgent(0, offer.AgentSpec{ID: "a1", Total: resource.MustParse("cpus:4;mem:1024")}),
		a.AddFramework(0, offer.FrameworkSpec{ID: "shop", Roles: []role.Name{"web"}}),
		a.SetHint(0, "shop", "web", &offer.Hint{Unit: needs.Quantities(), Count: 1}),
	); err != nil {
		log.Fatal(err)
	}
	now, _ := a.NextDeadline()
	var batch offer.Batch
	a.Poll(now, &batch)
	o := batch.Offers[0]
	fmt.Println("offered:", o.Resources)

	where, err := a.Answer(now, offer.Reply{Used: needs}, o.ID)
	if err != nil {
		log.Fatal(err)
	}
	agent, _ := a.Agent("a1")
	fmt.Println("free while it runs:", agent.Free)

	task := offer.Task{Allocation: where, Resources: needs, Started: now}
	if err := a.ReleaseTask(now.Add(time.Minute), task); err != nil {
		log.Fatal(err)
	}
	agent, _ = a.Agent("a1")
	fmt.Println("free after its end:", agent.Free)
	// Output:
	// offered: cpus:1; mem:128
	// free while it runs: cpus:3; mem:896
	// free after its end: cpus:4; mem:1024
}

// After a restart of your program, a new allocator takes over a task that still runs.
func ExampleAllocator_Recover() {
	a, err := offer.New(offer.Config{})
	if err != nil {
		log.Fatal(err)
	}
	task := offer.Task{Allocation: offer.Allocation{Framework: "shop", Role: "web", Agent: "a1"},
		Resources: resource.MustParse("cpus:3"), TimeLimit: time.Hour}
	if err := errors.Join(
		a.Recover(0, 1, nil), // one agent is expected, and there is no quota
		a.AddAgent(0, offer.AgentSpec{ID: "a1", Total: resource.MustParse("cpus:4")}),
		a.AddFramework(0, offer.FrameworkSpec{ID: "shop", Roles: []role.Name{"web"}}),
		a.Charge(0, task.Allocation, task.Resources),
		a.DescribeTask(0, task),
	); err != nil {
		log.Fatal(err)
	}
	agent, _ := a.Agent("a1")
	fmt.Println("free:", agent.Free)

	if err := a.ReleaseTask(offer.Time(time.Minute), task); err != nil {
		log.Fatal(err)
	}
	agent, _ = a.Agent("a1")
	fmt.Println("free after the task:", agent.Free)
	// Output:
	// free: cpus:1
	// free after the task: cpus:4
}

// In a copy, an agent grows and a framework leaves. The original stays as it is.
func ExampleAllocator_Fork() {
	a, err := offer.New(offer.Config{})
	if err != nil {
		log.Fatal(err)
	}
	if err := errors.Join(
		a.AddFramework(0, offer.FrameworkSpec{ID: "shop", Roles: []role.Name{"web"}}),
		a.AddAgent(0, offer.AgentSpec{ID: "a1", Total: resource.MustParse("cpus:4"),
			Used: []offer.Use{{Framework: "shop", Role: "web", Resources: resource.MustParse("cpus:3")}}}),
	); err != nil {
		log.Fatal(err)
	}
	trial := a.Fork()
	if err := errors.Join(trial.UpdateAgent(0, "a1", resource.MustParse("cpus:8")), trial.RemoveFramework(0, "shop")); err != nil {
		log.Fatal(err)
	}
	original, _ := a.Agent("a1")
	changed, _ := trial.Agent("a1")
	fmt.Println(original.Free, changed.Free)
	// Output:
	// cpus:1 cpus:8
}
