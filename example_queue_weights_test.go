package proffer_test

import (
	"fmt"
	"log"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Two teams want the whole machine, and sales asks first. Research has weight 2, so it gets twice as much.
func Example_queueWeights() {
	q, err := queue.New(queue.Config{Weights: []role.Weight{{Role: "research", Weight: 2}}})
	check(err)
	check(q.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("cpus:12")}))
	for _, team := range []role.Name{"sales", "research"} {
		for i := range 100 {
			id := queue.JobID(fmt.Sprint(team, "-", i))
			check(q.Submit(0, queue.Job{ID: id, Role: team, Needs: resource.MustParse("cpus:1")}))
		}
	}
	var out queue.Batch
	q.Poll(0, &out) // 0 is the time. Your program now starts the jobs in out.Start
	fmt.Println("research holds", q.Held("research"))
	fmt.Println("sales holds", q.Held("sales"))
	fmt.Println("sales-4", q.Explain("sales-4"))
	// Output:
	// research holds cpus:8
	// sales holds cpus:4
	// sales-4 waits: the only agent is too full (not enough cpus)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
