package queue_test

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// An autoscaler asks what the waiting jobs need, and adds it.
func ExampleQueue_AgentsNeeded() {
	q, err := queue.New(queue.Config{})
	check(err)
	for i := range 10 {
		check(q.Submit(0, queue.Job{ID: queue.JobID(fmt.Sprint("test-", i)), Role: "ci", Needs: resource.MustParse("cpus:2")}))
	}
	check(q.Submit(0, queue.Job{ID: "train", Role: "ml", Needs: resource.MustParse("cpus:8;gpus:2")}))

	kinds := []offer.AgentSpec{{Total: resource.MustParse("cpus:8")}, {Total: resource.MustParse("cpus:8;gpus:4")}} // the cheapest first
	for kind, n := range q.AgentsNeeded(kinds...) {
		fmt.Println("rent", n, "of", kinds[kind].Total)
		for i := range n {
			check(q.AddAgent(0, offer.AgentSpec{ID: offer.AgentID(fmt.Sprint("vm-", kind, "-", i)), Total: kinds[kind].Total}))
		}
	}
	var out queue.Batch
	q.Poll(0, &out)
	fmt.Println(len(out.Start), "jobs start; still needed:", q.AgentsNeeded(kinds...))
	// Output:
	// rent 3 of cpus:8
	// rent 1 of cpus:8; gpus:4
	// 11 jobs start; still needed: [0 0]
}

// A job waits on hold until the job that it depends on has ended.
func ExampleQueue_Update() {
	q, err := queue.New(queue.Config{})
	check(err)
	check(q.AddAgent(0, offer.AgentSpec{ID: "m1", Total: resource.MustParse("cpus:8")}))
	var out queue.Batch

	deploy := queue.Job{ID: "deploy", Role: "web", Needs: resource.MustParse("cpus:1"), Key: "production", Hold: true}
	check(q.Submit(0, queue.Job{ID: "build", Role: "web", Needs: resource.MustParse("cpus:4")}))
	check(q.Submit(0, deploy))
	q.Poll(0, &out)
	fmt.Println("deploy", q.Explain("deploy"))

	build := out.Start[0]
	check(q.FinishAttempt(0, build.Job, build.Attempt))
	deploy.Hold = false
	check(q.Update(0, deploy))
	q.Poll(0, &out)
	fmt.Println("deploy", q.Explain("deploy"))
	// Output:
	// deploy waits: it is on hold
	// deploy runs on m1
}
