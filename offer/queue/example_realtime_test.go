package queue_test

import (
	"fmt"
	"log"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// A whole scheduler in real time. It starts jobs, reports their ends, and sleeps until the next deadline. Bob's job is the last to come,
// but it starts before most of Ann's.
func Example_loop() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}

	began := time.Now()
	now := func() offer.Time { return offer.Time(began.UnixNano()).Add(time.Since(began)) } // it never goes back

	q, err := queue.New(queue.Config{})
	check(err)
	check(q.AddAgent(now(), offer.AgentSpec{ID: "m1", Total: resource.MustParse("cpus:2")}))

	jobs := []queue.Job{{ID: "ann-1", Role: "ann"}, {ID: "ann-2", Role: "ann"}, {ID: "ann-3", Role: "ann"}, {ID: "bob-1", Role: "bob"}}
	for _, j := range jobs {
		j.Needs = resource.MustParse("cpus:1")
		check(q.Submit(now(), j))
		if q.Why(j.ID).Never { // it waits until you add an agent that fits
			log.Println(j.ID, q.Explain(j.ID))
		}
	}

	unfinished := len(jobs)
	ended := make(chan queue.Start)
	run := func(s queue.Start) {
		time.Sleep(10 * time.Millisecond) // your work
		ended <- s
	}

	var out queue.Batch
	for unfinished > 0 {
		q.Poll(now(), &out)
		for _, s := range out.Start {
			fmt.Println(s.Job, "starts on", s.On)
			go run(s)
		}

		var deadline <-chan time.Time
		if due, ok := q.NextDeadline(); ok {
			deadline = time.After(due.Sub(now()))
		}

		select {
		case <-deadline:
		case s := <-ended:
			if q.FinishAttempt(now(), s.Job, s.Attempt) == nil { // otherwise the attempt was lost, and the job runs again
				unfinished--
			}
		}
	}
	// Output:
	// ann-1 starts on [m1]
	// bob-1 starts on [m1]
	// ann-2 starts on [m1]
	// ann-3 starts on [m1]
}
