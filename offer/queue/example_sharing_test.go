package queue_test

import (
	"fmt"
	"log"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// One team uses the whole machine. When a second team comes, the queue names a job to stop. The program stops it, and
// calls Requeue.
func ExampleReclaim() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	q, err := queue.New(queue.Config{Reclaim: queue.ForShares})
	check(err)
	check(q.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("cpus:2")}))
	cpu := resource.MustParse("cpus:1")
	check(q.Submit(0, queue.Job{ID: "sweep-1", Role: "research", Needs: cpu}))
	check(q.Submit(0, queue.Job{ID: "sweep-2", Role: "research", Needs: cpu}))
	var out queue.Batch
	q.Poll(0, &out)

	check(q.Submit(0, queue.Job{ID: "report", Role: "sales", Needs: cpu}))
	q.Poll(0, &out)
	for _, s := range out.Stop {
		fmt.Println(s.Job, q.Explain(s.Job))
		check(q.Requeue(0, s.Job)) // after it has stopped
	}
	q.Poll(0, &out)
	fmt.Println(out.Start[0].Job, "starts")
	// Output:
	// sweep-2 runs on box, and is being stopped for job report
	// report starts
}

// A team has had the machine for a day. Now the other team comes first, also in a new queue after a restart.
func ExampleQueue_PastUse() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	const day = offer.Time(24 * time.Hour)
	cpu := resource.MustParse("cpus:1")
	cfg := queue.Config{HalfLife: 24 * time.Hour}
	old, err := queue.New(cfg)
	check(err)
	check(old.AddAgent(0, offer.AgentSpec{ID: "box", Total: cpu}))
	check(old.Restore(0, 0, queue.Job{ID: "train", Role: "research", Needs: cpu}, "box"))

	past := old.PastUse(day)
	fmt.Printf("%s has used %.2f\n", past[0].Role, past[0].Share)
	q, err := queue.New(cfg)
	check(err)
	check(q.SetPastUse(day, past...))

	check(q.Submit(day, queue.Job{ID: "train", Role: "research", Needs: cpu}))
	check(q.Submit(day, queue.Job{ID: "report", Role: "sales", Needs: cpu}))
	fmt.Println("next:", q.Order())
	// Output:
	// research has used 0.50
	// next: [sales research]
}

// Two notebooks share one gpu, so that three devices stay whole.
func Example_gpus() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	q, err := queue.New(queue.Config{Fill: queue.LeastWaste})
	check(err)
	check(q.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("gpus:4")}))
	check(q.Submit(0, queue.Job{ID: "notebook-1", Role: "ml", GPUShare: 0.25}))
	check(q.Submit(0, queue.Job{ID: "train", Role: "ml", Needs: resource.MustParse("gpus:3")}))
	check(q.Submit(0, queue.Job{ID: "notebook-2", Role: "ml", GPUShare: 0.5}))
	var out queue.Batch
	q.Poll(0, &out)
	for _, s := range out.Start {
		fmt.Println(s.Job, "gets", s.Devices[0])
	}
	// Output:
	// notebook-1 gets [0]
	// train gets [1 2 3]
	// notebook-2 gets [0]
}
