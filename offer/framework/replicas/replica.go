package replicas

import (
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

const (
	firstBackoff = time.Second
	maxBackoff   = 5 * time.Minute // a task that is ready for this long also resets the backoff
	maxFailure   = 1000            // bytes
)

// replica is one index of the service. It outlives its tasks.
type replica struct {
	Version   string  `json:"version,omitempty"` // that it should run
	Proven    bool    `json:"proven,omitempty"`  // it has been steady with that version
	Suspect   bool    `json:"suspect,omitempty"` // it has not been seen to work since the service's version arrived
	Task      *task   `json:"task,omitempty"`
	Successor *task   `json:"successor,omitempty"` // takes over from Task before maintenance
	Volume    *volume `json:"volume,omitempty"`

	index   int
	backoff backoff
}

func (r *replica) tasks() []*task {
	switch {
	case r.Task == nil:
		return nil
	case r.Successor == nil:
		return []*task{r.Task}
	}
	return []*task{r.Task, r.Successor}
}

// withoutVolume returns what is left of r when it loses its volume: only a task that must stop.
func (r *replica) withoutVolume(version string) *replica {
	fresh := &replica{index: r.index, Version: version}
	if r.Task != nil {
		fresh.Task = new(*r.Task)
		fresh.Task.Stopping = true
	}
	return fresh
}

// backoff delays the next attempt after a failure.
type backoff struct {
	failure string
	delay   time.Duration
	until   offer.Time
}

func (b backoff) hasFailed() bool { return b.delay > 0 }

func (b backoff) isCrashLoop() bool { return b.delay > firstBackoff }

func (s *Scheduler) fail(r *replica, why string) {
	delay := min(max(2*r.backoff.delay, firstBackoff), maxBackoff)
	r.backoff = backoff{failure: msg.CutText(why, maxFailure), delay: delay, until: s.clock.now.Add(delay)}
	s.warn("a replica has failed", "index", r.index, "why", r.backoff.failure, "backoff", delay)
}

// need is what a replica wants from an offer.
type need int

const (
	needsNothing   need = iota
	needsPlace          // any machine that placement allows
	needsSuccessor      // the same, while its task still runs
	needsVolume         // the machine that has its volume, or is to create it
)

func (s *Scheduler) needOf(r *replica) need {
	if s.isSurplus(r) || s.mayHaveLostState() || s.awaitsOldVolume(r) || !s.clock.reached(r.backoff.until) {
		return needsNothing
	}

	if r.Volume != nil {
		// A lost task needs no timeout here: while it runs, its volume is in no offer.
		isDown := r.Task == nil || r.Task.phase == lost
		mayLaunch := r.Volume.Stage == created && !s.awaitsFounding()
		if isDown && (mayLaunch || r.Volume.Stage == uncertain) {
			return needsVolume
		}
		return needsNothing
	}

	switch {
	case r.Task == nil || s.isOverdue(r.Task):
		return needsPlace
	case r.Successor == nil && s.mustLeave(r.Task):
		return needsSuccessor
	}
	return needsNothing
}

// review draws the conclusions from the states of a replica's tasks.
func (s *Scheduler) review(r *replica) {
	for _, t := range r.tasks() {
		if s.isSurplus(r) {
			t.Stopping = true
		}

		// Any other overdue task is kept until its place is taken, because it may return first.
		isDispensable := t.Stopping || r.Successor != nil
		if isDispensable && s.isOverdue(t) {
			s.forget(t.ID)
		}
	}

	if t := r.Task; t != nil && !t.Stopping && t.Version != r.Version { // see nextVersion
		r.Version = t.Version
		r.Proven = false
	}
	if s.isReadyFor(r.Successor, s.cfg.MinReady) {
		r.Task.Stopping = true
	}
	if s.isSteady(r) {
		r.Proven = true
	}
	if r.Suspect && s.works(r) {
		r.Suspect = false
	}

	if r.backoff.hasFailed() && s.isReadyFor(r.Task, maxBackoff) && !s.mustLeave(r.Task) {
		r.backoff = backoff{}
	}
}
