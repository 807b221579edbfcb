// Package pool is a fair semaphore over machines. Make one with [New], and add machines with [Pool.AddAgent]. Each
// goroutine calls [Pool.Do] with a [queue.Job], waits for the job's turn, and runs it. Package [queue] decides which
// job is next, and where it runs; see [The job queue].
//
// If workers ask for their jobs, set [queue.Config.Pull] and call [Pool.Next] for each request. The program
// [github.com/proffer-go/proffer/offer/queue/pool/ciserver] is a small CI server that works in this way.
//
// Any goroutine may call the methods of a Pool. A Pool has no goroutine of its own and needs no clean-up. It works under
// testing/synctest. Times, as in [Pool.Jobs] and [Pool.SetWindow], are nanoseconds since the Unix epoch.
//
// [The job queue]: https://github.com/proffer-go/proffer/blob/main/docs/queue.md
package pool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// ErrAgentRemoved is wrapped by the cause of a function's context after an agent of its job was removed, and by the
// error of [Pool.Next] for that agent.
var ErrAgentRemoved = errors.New("pool: the agent was removed")

// StopError is the cause of a function's context after its job was stopped for another one ([queue.Config.Reclaim]).
type StopError struct {
	For queue.JobID // gets the room
}

func (e StopError) Error() string { return fmt.Sprintf("pool: stopped to make room for job %q", e.For) }

// Pool runs functions when it is their turn. Make one with [New], and call [Pool.Do] for each job.
type Pool struct {
	began time.Time
	pull  bool

	mu      sync.Mutex
	queue   *queue.Queue
	out     queue.Batch
	calls   map[queue.JobID]*call
	named   uint64                          // jobs that got their id here
	leaving map[offer.AgentID]int           // removed agents, and the number of members whose functions have not returned
	askers  map[offer.AgentID][]chan answer // the calls of Next that wait, oldest first; the queue has their number
	timer   *time.Timer                     // nil: nothing is due without a call
	due     offer.Time
}

// call is a call of Do. Only the queue has the job, so that no copy is outdated by Update.
type call struct {
	id          queue.JobID
	turn        chan struct{}    // gets a value for each start
	start       queue.Start      // On is nil while the job waits
	one         [1]offer.AgentID // memory for start.On
	cancel      context.CancelCauseFunc
	interrupted bool // the pool has ended this attempt's context
}

// New returns a pool without agents.
func New(cfg queue.Config) (*Pool, error) {
	q, err := queue.New(cfg)
	if err != nil {
		return nil, err
	}
	return &Pool{
		began: time.Now(), pull: cfg.Pull, queue: q,
		calls: map[queue.JobID]*call{}, leaving: map[offer.AgentID]int{}, askers: map[offer.AgentID][]chan answer{},
	}, nil
}

// Do waits for the turn of j, calls f on the caller's goroutine, and returns its error. The job holds its resources until
// f returns or panics. A job without an id gets one. A job that fits on no agent waits, because agents may be added.
//
// If ctx ends while the job waits, Do withdraws it and returns the context's error.
//
// The context of f also ends if an agent of the job is removed, or if the job is stopped for another one. Then
// context.Cause is ErrAgentRemoved or a StopError. If f then returns an error, the job waits again, before all others of
// its role and priority, and f is called again.
//
// With [queue.Config.Pull], f gets every start that [Pool.Next] returns, even if the context of f has ended by then.
func (p *Pool) Do(ctx context.Context, j queue.Job, f func(ctx context.Context, s queue.Start) error) error {
	if f == nil {
		return fmt.Errorf("job %q has no function: %w", j.ID, queue.ErrJob)
	}
	if ctx.Err() != nil {
		return errorOf(ctx)
	}
	c := &call{turn: make(chan struct{}, 1)}
	attempt, cancel := context.WithCancelCause(ctx)
	c.cancel = cancel
	defer func() { cancel(nil) }()
	if err := p.change(func(now offer.Time) error { return p.submit(now, c, j) }); err != nil {
		return err
	}
	defer p.end(c)
	for {
		select {
		case <-c.turn:
		case <-ctx.Done():
		}
		if ctx.Err() != nil && p.withdraw(c) {
			return errorOf(ctx)
		}
		err := attempt.Err() // the start may be outdated already
		if err == nil || p.pull {
			if err = f(attempt, clone(c.start, nil)); err == nil || ctx.Err() != nil {
				return err
			}
		}
		cancel(nil)
		attempt, cancel = context.WithCancelCause(ctx)
		if err := p.change(func(now offer.Time) error { return p.retry(now, c, err, cancel) }); err != nil {
			return err
		}
	}
}

// errorOf returns an error that wraps the error and the cause of a context that has ended.
func errorOf(ctx context.Context) error {
	err, cause := ctx.Err(), context.Cause(ctx)
	if errors.Is(cause, err) {
		return cause
	}
	return fmt.Errorf("%w: %w", err, cause)
}

func (p *Pool) submit(now offer.Time, c *call, j queue.Job) error {
	if p.calls[j.ID] != nil {
		return fmt.Errorf("submit job %q: %w", j.ID, queue.ErrJobExists)
	}
	for j.ID == "" || p.calls[j.ID] != nil {
		p.named++
		j.ID = queue.JobID("#" + strconv.FormatUint(p.named, 10))
	}
	err := p.queue.Submit(now, j)
	if err == nil {
		c.id, p.calls[j.ID] = j.ID, c
	}
	return err
}

// Update replaces the job of a call of [Pool.Do] that has not returned; see [queue.Queue.Update]. Use it to release a
// job from [queue.Job.Hold], or to change its priority. The change also counts if the job runs again.
func (p *Pool) Update(j queue.Job) error {
	return p.change(func(now offer.Time) error { return p.queue.Update(now, j) })
}

// retry lets a job wait again if the pool has ended its attempt. Otherwise it returns failure.
func (p *Pool) retry(now offer.Time, c *call, failure error, cancel context.CancelCauseFunc) error {
	if !c.interrupted {
		return failure
	}
	err := p.queue.Requeue(now, c.id)
	p.leave(now, c)
	c.interrupted, c.cancel = false, cancel
	return err
}

// withdraw removes the job of a call whose context has ended. It returns false if Next has got its start already.
func (p *Pool) withdraw(c *call) (withdrawn bool) {
	_ = p.change(func(now offer.Time) error {
		if withdrawn = !p.pull || c.start.On == nil; withdrawn {
			p.remove(now, c)
		}
		return nil
	})
	return withdrawn
}

// end removes the job of a call that returns, unless it was withdrawn.
func (p *Pool) end(c *call) {
	_ = p.change(func(now offer.Time) error {
		if p.calls[c.id] == c {
			p.remove(now, c)
		}
		return nil
	})
}

func (p *Pool) remove(now offer.Time, c *call) {
	if c.start.On == nil {
		_ = p.queue.Cancel(now, c.id)
	} else {
		_ = p.queue.Finish(now, c.id)
	}
	delete(p.calls, c.id)
	p.leave(now, c)
}

// interrupt ends the context of a job that has started. The first cause counts.
func (c *call) interrupt(cause error) {
	c.interrupted = true
	c.cancel(cause)
}

// change runs f under the lock. If f succeeds, jobs start and stop.
func (p *Pool) change(f func(now offer.Time) error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	if err := f(now); err != nil {
		return err
	}
	p.queue.Poll(now, &p.out)
	for _, s := range p.out.Start {
		c := p.calls[s.Job]
		c.start = clone(s, c.one[:0]) // the next Poll reuses the memory of s
		c.turn <- struct{}{}
		if p.pull {
			p.handOut(clone(s, nil))
		}
	}
	for _, s := range p.out.Stop {
		p.calls[s.Job].interrupt(StopError{For: s.For})
	}
	p.setTimer(now)
	return nil
}

// clone returns a copy of s that shares no memory with it. It appends the agents to on.
func clone(s queue.Start, on []offer.AgentID) queue.Start {
	s.On, s.Devices = append(on, s.On...), slices.Clone(s.Devices)
	for i, devices := range s.Devices {
		s.Devices[i] = slices.Clone(devices)
	}
	return s
}

// now does not jump with the wall clock.
func (p *Pool) now() offer.Time { return offer.Time(p.began.UnixNano()).Add(time.Since(p.began)) }

// setTimer polls again at the queue's deadline. Without waiting jobs there is no timer.
func (p *Pool) setTimer(now offer.Time) {
	due, any := p.queue.NextDeadline()
	if waiting, _ := p.queue.Counts(); waiting == 0 {
		any = false
	}
	if p.timer != nil && (!any || due < p.due) {
		p.timer.Stop()
		p.timer = nil
	}
	if any && p.timer == nil {
		p.due, p.timer = due, time.AfterFunc(due.Sub(now), p.ring)
	}
}

func (p *Pool) ring() {
	_ = p.change(func(offer.Time) error {
		if p.timer != nil {
			p.timer.Stop() // it may be a later one
			p.timer = nil
		}
		return nil
	})
}
