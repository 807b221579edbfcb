package runner

import (
	"errors"
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
)

// maxAttempts ends a command that is preempted again and again, because the records of each attempt stay. A service keeps only its last.
const maxAttempts = 1000

// CheckPreemptible returns an error if the commands are preemptible, but could not run again.
func (s *Spec) CheckPreemptible() error {
	switch {
	case !s.Preemptible:
	case s.Attach != nil:
		return errors.New("--preemptible does not work with --pty and --stdin, because the next attempt would lack your input")
	case !s.Needs.PersistentVolumes().IsEmpty():
		return errors.New("--preemptible does not work with --volume, because only unreserved resources are lent")
	}
	return nil
}

// preempted handles a command that has lost its borrowed resources, and that waits in the queue again.
func (s *Scheduler) preempted(id queue.JobID, last msg.TaskStatus) {
	c := s.jobs[id]
	r := c.run
	defer s.refill()
	defer r.fill()
	c.show(max(c.rankOf(last.Task), 0))
	if c.Killed || r.halted || !r.Endless && c.Restarts+1 >= maxAttempts {
		_ = s.Cancel(id) // an error: Kill has cancelled it already
		r.end(c)
		return
	}
	c.Restarts++
	s.setLaunched(c, false)
	r.Listener.Preempted(c)
	r.steer(c)
}

// Preempted implements Listener. The rest of the attempt's output is still copied.
func (s *session) Preempted(c *Command) {
	f := s.follow(c)
	f.preempted = true
	f.end()
	s.console.tell(fmt.Sprintf("%s was preempted on %s, and waits for attempt %d", s.cfg.Title(c.Position), c.On.Hostname, c.Restarts+1))
	s.advance()
}
