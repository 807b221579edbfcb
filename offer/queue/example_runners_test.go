package queue_test

import (
	"fmt"
	"log"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// A pool of CI runners: builds for macOS need a Mac, and a release starts before all other jobs.
func Example_runners() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	q, err := queue.New(queue.Config{Fill: queue.Spread})
	check(err)
	for _, m := range []struct{ id, os string }{{"mini-1", "macos"}, {"rack-1", "linux"}, {"rack-2", "linux"}} {
		attributes, err := resource.ParseAttributes("os:" + m.os)
		check(err)
		check(q.AddAgent(0, offer.AgentSpec{ID: offer.AgentID(m.id), Total: resource.MustParse("cpus:4"), Attributes: attributes}))
	}
	build := func(id queue.JobID, os string, priority int) {
		check(q.Submit(0, queue.Job{
			ID: id, Role: "ci", Needs: resource.MustParse("cpus:4"), Takes: 10 * time.Minute, Priority: priority,
			Constraints: []offer.ConstraintGroup{{Attributes: []offer.Constraint{{Name: "os", Is: offer.Equals, Value: os}}}},
		}))
	}
	build("app", "macos", 0)
	build("app-nightly", "macos", 0)
	build("app-release", "macos", 1)
	build("server", "linux", 0)
	build("driver", "windows", 0)

	var out queue.Batch
	q.Poll(0, &out)
	for _, s := range out.Start {
		fmt.Println(s.Job, "starts on", s.On[0])
	}
	fmt.Println("app", q.Explain("app"))
	fmt.Println("driver", q.Explain("driver"))
	// Output:
	// app-release starts on mini-1
	// server starts on rack-1
	// app waits: of 3 agents 1 is too full (not enough cpus), 2 are excluded by its constraints
	// driver can never start: its constraints exclude all 3 agents
}
