package pool_test

import (
	"context"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Six goroutines of two teams share two cpus.
func Example_goroutines() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}

	p, err := pool.New(queue.Config{Weights: []role.Weight{{Role: "ann", Weight: 2}}})
	check(err)
	check(p.AddAgent(offer.AgentSpec{ID: "here", Total: resource.MustParse("cpus:2")}))

	work := func(ctx context.Context, _ queue.Start) error {
		time.Sleep(10 * time.Millisecond) // your work
		return ctx.Err()
	}

	var calls sync.WaitGroup
	for _, team := range []role.Name{"ann", "ann", "ann", "ann", "bob", "bob"} {
		job := queue.Job{Role: team, Needs: resource.MustParse("cpus:1")}
		calls.Go(func() { check(p.Do(context.Background(), job, work)) })
	}
	calls.Wait()
	fmt.Println("all jobs have run")
	// Output:
	// all jobs have run
}
