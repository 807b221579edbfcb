package pool_test

import (
	"context"
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
)

// A worker asks for its next job. The job's function holds the resources until the worker has a result.
func ExamplePool_Next() {
	ctx, slot := context.Background(), resource.MustParse("slots:1")
	p, _ := pool.New(queue.Config{Pull: true})
	_ = p.AddAgent(offer.AgentSpec{ID: "quiet", Total: slot})
	_ = p.AddAgent(offer.AgentSpec{ID: "worker", Total: slot})
	result := make(chan error)
	go func() {
		s, _ := p.Next(ctx, "worker")
		fmt.Println(s.On[0], "runs", s.Job)
		result <- nil
	}()
	err := p.Do(ctx, queue.Job{ID: "test", Role: "ci", Needs: slot}, func(context.Context, queue.Start) error { return <-result })
	fmt.Println("error:", err)
	// Output:
	// worker runs test
	// error: <nil>
}
