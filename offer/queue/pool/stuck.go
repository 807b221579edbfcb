package pool

import (
	"log/slog"
	"time"
	"weak"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// This file warns of stuck calls: those of Do and Wait whose job would not start even in an idle pool. Asking the queue takes time, so
// the pool asks only when a call reaches its deadline or has waited for long. One timer serves all calls.

const (
	stuckAfter      = time.Minute
	warningInterval = time.Minute

	// A scan visits every job, so the pause between two scans grows with their number.
	scanPause       = time.Second
	scanPausePerJob = 100 * time.Microsecond
)

// stuckWatch schedules the scans for stuck calls.
type stuckWatch struct {
	scanPending bool       // the timer is set
	quietUntil  offer.Time // after a warning
	setup       uint64     // counts the changes that can leave a job stuck
}

// stuckCheck is a job's part of stuckWatch.
type stuckCheck struct {
	due   offer.Time
	setup uint64 // under which the job was checked; 0: it was not
}

// stuckCall is a warning that is logged after the pool is unlocked.
type stuckCall struct {
	job   queue.JobID
	role  role.Name
	cause string
}

// log does nothing for nil.
func (s *stuckCall) log() {
	if s != nil {
		slog.Warn("pool: a job cannot start even when all agents are idle; check its Needs, the agents and the quota",
			"job", s.job, "role", s.role, "cause", s.cause)
	}
}

// watchCall is called when a call has been added to the waiters of j, and must wait.
func (p *Pool) watchCall(now offer.Time, j *job) {
	if len(j.waiters) == 1 {
		j.check = stuckCheck{due: now.Add(stuckAfter)}
	}
	p.scheduleScan(stuckAfter)
}

// recheckCalls is called when agents or quota change.
func (p *Pool) recheckCalls() {
	p.stuck.setup++
	if waiting, _ := p.queue.Counts(); waiting > 0 {
		p.scheduleScan(stuckAfter)
	}
}

// recheckJob is called when the description of j changes.
func (p *Pool) recheckJob(j *job) {
	j.check.setup = 0
	if len(j.waiters) > 0 {
		p.scheduleScan(stuckAfter)
	}
}

// scheduleScan sets the timer, unless it is set. Stopping it would cost each call time, so it only holds the pool weakly.
func (p *Pool) scheduleScan(after time.Duration) {
	if p.stuck.scanPending {
		return
	}
	p.stuck.scanPending = true

	ref := weak.Make(p)
	time.AfterFunc(after, func() {
		if pool := ref.Value(); pool != nil {
			pool.scan()
		}
	})
}

// scan checks the calls that are due. It locks the pool for one at a time, so that a long backlog holds up nobody.
func (p *Pool) scan() {
	for _, j := range p.takeDueCalls() {
		p.mu.Lock()
		stuck := p.diagnose(p.now(), j)
		p.mu.Unlock()

		if stuck != nil {
			stuck.log()
			return
		}
	}
}

// takeDueCalls returns the jobs to check now, and schedules the scan for the rest.
func (p *Pool) takeDueCalls() (due []*job) {
	p.mu.Lock()
	defer p.mu.Unlock()

	now := p.now()
	var soonest time.Duration  // 0: no call is left
	for _, j := range p.jobs { // any order: one stuck job is example enough
		if len(j.waiters) == 0 || j.check.setup == p.stuck.setup {
			continue
		}

		wait := max(j.check.due, p.stuck.quietUntil).Sub(now)
		if wait <= 0 {
			j.check.setup = p.stuck.setup
			due = append(due, j)
		} else if soonest == 0 || wait < soonest {
			soonest = wait
		}
	}

	p.stuck.scanPending = false
	if soonest > 0 {
		p.scheduleScan(max(soonest, scanPause, time.Duration(len(p.jobs))*scanPausePerJob))
	}
	return due
}

// diagnose returns a warning if j is stuck, and the last warning is long enough ago. Otherwise it returns nil.
func (p *Pool) diagnose(now offer.Time, j *job) *stuckCall {
	if now < p.stuck.quietUntil || p.jobs[j.id] != j {
		return nil
	}
	if p.queue.IsFeasible(j.id) {
		return nil
	}

	if why := p.queue.Why(j.id); !why.Never && why.Cause != queue.NoAgents {
		return nil
	}

	p.stuck.quietUntil = now.Add(warningInterval)
	return &stuckCall{job: j.id, role: j.role, cause: p.queue.Explain(j.id)}
}
