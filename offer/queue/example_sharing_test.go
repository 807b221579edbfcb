package queue_test

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// One team uses the whole machine. When a second team comes, the queue names a job to stop. The program stops it, and
// calls Requeue.
func ExampleReclaim() {
	q, _ := queue.New(queue.Config{Reclaim: queue.ForShares})
	_ = q.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("cpus:2")})
	cpu := resource.MustParse("cpus:1")
	_ = q.Submit(0, queue.Job{ID: "sweep-1", Role: "research", Needs: cpu})
	_ = q.Submit(0, queue.Job{ID: "sweep-2", Role: "research", Needs: cpu})
	var out queue.Batch
	q.Poll(0, &out)

	_ = q.Submit(0, queue.Job{ID: "report", Role: "sales", Needs: cpu})
	q.Poll(0, &out)
	for _, s := range out.Stop {
		fmt.Println(s.Job, q.Explain(s.Job))
		_ = q.Requeue(0, s.Job) // after it has stopped
	}
	q.Poll(0, &out)
	fmt.Println(out.Start[0].Job, "starts")
	// Output:
	// sweep-2 runs on box, and is being stopped for job report
	// report starts
}

// A team has had the machine for a day. Now the other team comes first, also in a new queue after a restart.
func ExampleQueue_PastUse() {
	const day = offer.Time(24 * time.Hour)
	cpu := resource.MustParse("cpus:1")
	cfg := queue.Config{HalfLife: 24 * time.Hour}
	old, _ := queue.New(cfg)
	_ = old.AddAgent(0, offer.AgentSpec{ID: "box", Total: cpu})
	_ = old.Restore(0, 0, queue.Job{ID: "train", Role: "research", Needs: cpu}, "box")

	past := old.PastUse(day)
	fmt.Printf("%s has used %.2f\n", past[0].Role, past[0].Share)
	q, _ := queue.New(cfg)
	_ = q.SetPastUse(day, past...)

	_ = q.Submit(day, queue.Job{ID: "train", Role: "research", Needs: cpu})
	_ = q.Submit(day, queue.Job{ID: "report", Role: "sales", Needs: cpu})
	fmt.Println("next:", q.Order())
	// Output:
	// research has used 0.50
	// next: [sales research]
}

// Two notebooks share one gpu, so that three devices stay whole.
func Example_gpus() {
	q, _ := queue.New(queue.Config{Fill: queue.LeastWaste})
	_ = q.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("gpus:4")})
	_ = q.Submit(0, queue.Job{ID: "notebook-1", Role: "ml", GPUShare: 0.25})
	_ = q.Submit(0, queue.Job{ID: "train", Role: "ml", Needs: resource.MustParse("gpus:3")})
	_ = q.Submit(0, queue.Job{ID: "notebook-2", Role: "ml", GPUShare: 0.5})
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
