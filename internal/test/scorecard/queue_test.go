package scorecard

import (
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// onQueue drives a job queue by the clock of its run.
type onQueue struct {
	run      *run
	queue    *queue.Queue
	attempts map[queue.JobID]int // the latest of each job
	alarm    offer.Time          // of the next poll; 0: none
}

func startQueue(r *run, cfg queue.Config) (scheduler, error) {
	q, err := queue.New(cfg)
	return &onQueue{run: r, queue: q, attempts: map[queue.JobID]int{}}, err
}

func (e *onQueue) addAgent(name string, total resource.Resources, attributes resource.Attributes) {
	spec := offer.AgentSpec{ID: offer.AgentID(name), Total: total, Attributes: attributes}
	e.run.check(e.queue.AddAgent(e.run.Now(), spec))
	e.setAlarm()
}

func (e *onQueue) submit(j *job) {
	e.run.check(e.queue.Submit(e.run.Now(), j.Job))
	e.setAlarm()
}

// setAlarm must follow each call of the queue.
func (e *onQueue) setAlarm() {
	at, ok := e.queue.NextDeadline()
	isEarlier := e.alarm == 0 || at < e.alarm
	if ok && isEarlier {
		e.alarm = at
		e.run.After(at.Sub(e.run.Now()), e.poll)
	}
}

func (e *onQueue) poll() {
	r := e.run
	if e.alarm != r.Now() { // an earlier alarm has replaced this one
		return
	}

	var out queue.Batch
	e.queue.Poll(r.Now(), &out)
	for _, s := range out.Start {
		j := r.jobs[s.Job]
		e.attempts[j.ID] = s.Attempt
		r.start(j)
		r.After(j.lasts, func() { e.finish(j, s.Attempt) })
	}

	for _, s := range out.Stop {
		r.preempt(r.jobs[s.Job])
		r.check(e.queue.Requeue(r.Now(), s.Job))
	}

	e.alarm = 0
	e.setAlarm()
}

func (e *onQueue) finish(j *job, attempt int) {
	wasPreempted := !j.running || e.attempts[j.ID] != attempt
	if wasPreempted {
		return
	}

	e.run.end(j)
	e.run.check(e.queue.Finish(e.run.Now(), j.ID))
	e.setAlarm()
}
