package queue_test

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A batch queue: two teams share a machine, and one team has twice the weight. The program starts the jobs that Poll
// returns, and reports when a job has ended.
func Example() {
	q, err := queue.New(queue.Config{Weights: []role.Weight{{Role: "research", Weight: 2}}})
	if err != nil {
		panic(err)
	}
	_ = q.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("cpus:6;mem:8192")})
	for i := range 10 {
		for _, team := range []role.Name{"research", "sales"} {
			_ = q.Submit(0, queue.Job{ID: queue.JobID(fmt.Sprint(team, "-", i)), Role: team, Needs: resource.MustParse("cpus:1;mem:512")})
		}
	}
	var out queue.Batch
	q.Poll(0, &out)
	fmt.Println(len(out.Start), "jobs start; the first is", out.Start[0].Job, "on", out.Start[0].On[0])
	fmt.Println("research holds", q.Held("research"))
	fmt.Println("sales-2", q.Explain("sales-2"))
	// Output:
	// 6 jobs start; the first is research-0 on box
	// research holds cpus:4; mem:2048
	// sales-2 waits: the only agent is too full (not enough cpus)
}
