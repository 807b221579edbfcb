package pool_test

import (
	"context"
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// A pool of CI runners. Call build from as many goroutines as you like: teams get the machines in fair turns.
func Example() {
	runners, _ := pool.New(queue.Config{Weights: []role.Weight{{Role: "app", Weight: 2}}})
	_ = runners.AddAgent(offer.AgentSpec{ID: "mac-1", Total: resource.MustParse("cpus:4;xcode:1")})
	_ = runners.AddAgent(offer.AgentSpec{ID: "rack-1", Total: resource.MustParse("cpus:16")})
	build := func(ctx context.Context, team role.Name, needs string) error {
		job := queue.Job{Role: team, Needs: resource.MustParse(needs)}
		return runners.Do(ctx, job, func(ctx context.Context, s queue.Start) error {
			fmt.Println(team, "builds on", s.On[0]) // ctx ends if this machine is removed
			return nil
		})
	}
	_ = build(context.Background(), "app", "cpus:2;xcode:1")
	_ = build(context.Background(), "server", "cpus:8")
	// Output:
	// app builds on mac-1
	// server builds on rack-1
}
