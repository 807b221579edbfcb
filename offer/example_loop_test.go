package offer_test

import (
	"fmt"
	"log"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A whole scheduler in real time. It sends hints, answers offers, releases the resources of ended tasks, and sleeps until the next
// deadline. Two teams share six cpus, and web has twice the weight of night.
func Example_loop() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}

	began := time.Now()
	now := func() offer.Time { return offer.Time(began.UnixNano()).Add(time.Since(began)) } // it never goes back

	a, err := offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2)})
	check(err)
	check(a.SetWeights(now(), []role.Weight{{Role: "web", Weight: 2}}))
	check(a.AddAgent(now(), offer.AgentSpec{ID: "a1", Total: resource.MustParse("cpus:6;mem:6144")}))
	check(a.AddFramework(now(), offer.FrameworkSpec{ID: "jobs", Roles: []role.Name{"web", "night"}}))

	task := resource.MustParse("cpus:1;mem:128")
	waiting := map[role.Name]int{"web": 8, "night": 4}
	unfinished := 12
	hint := func(team role.Name) {
		check(a.SetHint(now(), "jobs", team, &offer.Hint{Unit: task.Quantities(), Count: waiting[team]}))
	}
	hint("web")
	hint("night")

	var started []role.Name
	ended := make(chan offer.Allocation)
	launch := func(o offer.Offer) {
		started = append(started, o.Role)
		go func() {
			time.Sleep(10 * time.Millisecond) // your work
			ended <- offer.Allocation{Framework: o.Framework, Role: o.Role, Agent: o.Agent}
		}()
	}

	var batch offer.Batch
	for unfinished > 0 {
		batch.Reset()
		a.Poll(now(), &batch)
		for _, o := range batch.Offers {
			var used resource.Resources
			for waiting[o.Role] > 0 && o.Resources.Contains(used.Add(task)) {
				used = used.Add(task)
				waiting[o.Role]--
				launch(o)
			}

			_, err := a.Answer(now(), offer.Reply{Used: used}, o.ID)
			check(err)
			hint(o.Role) // calls SetHint with the tasks that still wait
		}

		var deadline <-chan time.Time
		if due, ok := a.NextDeadline(); ok {
			deadline = time.After(due.Sub(now()))
		}

		select {
		case <-deadline:
		case where := <-ended:
			check(a.Release(now(), where, task))
			unfinished--
		}
	}

	first := map[role.Name]int{}
	for _, team := range started[:6] {
		first[team]++
	}
	fmt.Println(len(started), "tasks have run; the first six were", first)
	// Output:
	// 12 tasks have run; the first six were map[night:2 web:4]
}
