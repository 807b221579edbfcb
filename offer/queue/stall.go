package queue

import (
	"math"
	"time"
)

// After one job has ended with an uptime of a month, runs.lasts expects all jobs to end within two. Kept room would idle behind a server for
// that long. So a binding claim without estimates stalls after twice runs.usual, and after an hour at the earliest.
//
// Its role then no longer counts on the jobs that have run all that time: it keeps other room, or none until one of them ends. Each stall
// makes the job more patient, so it outwaits the jobs that do end.

const (
	stallGrowth = 3 // doublings of the patience
	maxStalls   = 4
	usualDecay  = 1024 // each end lowers runs.usual by this fraction
)

// learnUsual moves runs.usual by one step, so that one very long run changes little.
func (q *Queue) learnUsual(took time.Duration) {
	q.usual -= q.usual / usualDecay
	if took > q.usual {
		q.usual = min(max(2*q.usual, lastsUnderBackfill), took, math.MaxInt64/4)
	}
}

// limitWait sets when c stalls. A new plan for the same wait does not move that time.
func (k *keeper) limitWait(c *claim) {
	q := k.q
	if c.force != binds || q.cfg.Behind != Backfill {
		c.stallsAt = 0
		return
	}

	if c.stallsAt == 0 {
		doublings := stallGrowth * c.job.stalls
		firstWait := max(2*q.usual, lastsUnderBackfill)
		c.stallsAt = q.now.Add(min(firstWait, math.MaxInt64>>doublings) << doublings)
		c.older = q.starts
	}
	c.until = min(c.until, c.stallsAt)
}

// noteStall is called before c gets a new plan.
func (k *keeper) noteStall(c *claim) {
	if c.stallsAt == 0 || k.q.now < c.stallsAt {
		return
	}

	j := c.job
	j.stalls = min(j.stalls+1, maxStalls)
	j.leaf.outwaited = max(j.leaf.outwaited, c.older)
	k.outwaited = max(k.outwaited, c.older)

	c.stallsAt = 0
	c.before = 0
}
