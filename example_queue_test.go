package proffer_test

import (
	"context"
	"fmt"
	"log"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
)

// A pool of CI runners. Call Do from as many goroutines as you like: teams get the machines in fair turns.
func Example_jobQueue() {
	runners, err := pool.New(queue.Config{})
	if err != nil {
		log.Fatal(err)
	}
	for id, has := range map[offer.AgentID]string{"mac-1": "cpus:4;xcode:1", "rack-1": "cpus:16"} {
		if err := runners.AddAgent(offer.AgentSpec{ID: id, Total: resource.MustParse(has)}); err != nil {
			log.Fatal(err)
		}
	}
	for _, job := range []queue.Job{
		{Role: "app", Needs: resource.MustParse("cpus:2;xcode:1")},
		{Role: "server", Needs: resource.MustParse("cpus:8")},
	} {
		err := runners.Do(context.Background(), job, func(ctx context.Context, s queue.Start) error {
			fmt.Println(job.Role, "builds on", s.On[0]) // ctx ends if this machine is removed
			return nil
		})
		if err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// app builds on mac-1
	// server builds on rack-1
}
