package queue_test

import (
	"fmt"
	"log"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A vendor allows two calls at once. Bob comes after Ann's flood, and still gets the next free slot.
func ExampleJob_semaphore() {
	must := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}

	q, err := queue.New(queue.Config{})
	must(err)
	must(q.AddAgent(0, offer.AgentSpec{ID: "m1", Total: resource.MustParse("cpus:16")}))

	submit := func(tenant role.Name, n int) {
		job := queue.Job{Role: tenant, Semaphore: "vendor", SemaphoreLimit: 2}
		job.ID = queue.JobID(fmt.Sprintf("%s-%d", tenant, n))
		job.Needs = resource.MustParse("cpus:1")
		must(q.Submit(0, job))
	}
	poll := func() []queue.Start {
		var out queue.Batch
		q.Poll(0, &out)
		for _, start := range out.Start {
			fmt.Println(start.Job, "starts")
		}
		return out.Start
	}

	for n := range 100 {
		submit("ann", n)
	}
	first := poll()[0]

	submit("bob", 0)
	fmt.Println("bob-0", q.Explain("bob-0"))

	must(q.FinishAttempt(0, first.Job, first.Attempt))
	poll()
	// Output:
	// ann-0 starts
	// ann-1 starts
	// bob-0 waits for its semaphore "vendor": it is in use by 2 of at most 2 jobs, of which its role has 0
	// bob-0 starts
}
