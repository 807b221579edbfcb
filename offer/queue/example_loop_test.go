package queue_test

import (
	"fmt"
	"log"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// A program with a queue runs a loop: it polls, starts the named jobs, and reports when a job has ended. The job "wide"
// needs both machines at once.
func ExampleQueue_Poll() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	q, err := queue.New(queue.Config{})
	check(err)
	for _, id := range []offer.AgentID{"m1", "m2"} {
		check(q.AddAgent(0, offer.AgentSpec{ID: id, Total: resource.MustParse("cpus:2")}))
	}
	for _, j := range []queue.Job{{ID: "small-1", Count: 1}, {ID: "wide", Count: 4}, {ID: "small-2", Count: 1}} {
		j.Role, j.Needs, j.Takes = "ci", resource.MustParse("cpus:1"), time.Minute
		check(q.Submit(0, j))
	}

	var now offer.Time
	var out queue.Batch
	var running []queue.Start
	for q.Poll(now, &out); len(out.Start) > 0; q.Poll(now, &out) {
		for _, s := range out.Start {
			fmt.Println(time.Duration(now), s.Job, "starts on", s.On)
			running = append(running, s)
		}
		now = now.Add(time.Minute) // here every job takes a minute
		for _, s := range running {
			check(q.FinishAttempt(now, s.Job, s.Attempt))
		}
		running = running[:0]
	}
	// Output:
	// 0s small-1 starts on [m1]
	// 0s small-2 starts on [m1]
	// 1m0s wide starts on [m1 m1 m2 m2]
}
