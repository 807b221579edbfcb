package pool_test

import (
	"context"
	"fmt"
	"sync"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
)

// An urgent job stops a nightly one, which runs again afterwards.
func ExampleStopError() {
	p, _ := pool.New(queue.Config{Reclaim: queue.ForPriority})
	_ = p.AddAgent(offer.AgentSpec{ID: "box", Total: resource.MustParse("cpus:4")})
	nightly := queue.Job{ID: "nightly", Role: "ci", Needs: resource.MustParse("cpus:4")}
	urgent := queue.Job{ID: "urgent", Role: "ci", Needs: resource.MustParse("cpus:4"), Priority: 1}

	var others sync.WaitGroup
	defer others.Wait()
	_ = p.Do(context.Background(), nightly, func(ctx context.Context, s queue.Start) error {
		fmt.Println("nightly runs, attempt", s.Attempt)
		if s.Attempt > 1 {
			return nil
		}
		others.Go(func() {
			_ = p.Do(context.Background(), urgent, func(context.Context, queue.Start) error { fmt.Println("urgent runs"); return nil })
		})
		<-ctx.Done()
		fmt.Println(context.Cause(ctx))
		return ctx.Err()
	})
	// Output:
	// nightly runs, attempt 1
	// pool: stopped to make room for job "urgent"
	// urgent runs
	// nightly runs, attempt 2
}
