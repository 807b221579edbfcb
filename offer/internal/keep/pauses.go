package keep

import (
	"time"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// This file has the price of room that was kept in vain. Hints come from outside, so wrong ones must leave room idle for only a small
// part of the time.

const (
	mostDoublings = 5
	longestPause  = 8    // times the longest idle time
	sameSize      = 1e-9 // shares that differ by less are equal
)

// pause is a time in which a principal keeps no new room for jobs of some size or more.
type pause struct {
	until     time.Duration
	job       amount.Vec // the smallest that it applies to; read-only
	doublings int
}

// A Job names a principal and a size. Jobs are compared by their shares of today's cluster.
type Job struct {
	Principal string
	Needs     amount.Vec // of all its members
	Share     func(*amount.Vec) float64
}

func (p pause) appliesTo(j Job) bool { return j.Share(&j.Needs) > j.Share(&p.job)-sameSize }

// InVain records that room for j was idle for so long, and that the job did not start. The first pause is as long as
// that time, and each further one is twice as long.
func (b *Book) InVain(now time.Duration, j Job, idle time.Duration) {
	p, known := b.pauses[j.Principal]
	if !known {
		makeRoom(b.pauses, b.most, func(p pause) time.Duration { return p.until })
	}
	if !known || !p.appliesTo(j) {
		p.job = j.Needs
	}
	length := min(times(1<<p.doublings, idle), times(longestPause, b.longest), never-now)
	if p.until <= now { // the jobs that fail during a pause were kept at the same time
		p.doublings = min(p.doublings+1, mostDoublings)
	}
	p.until = max(p.until, now+length)
	b.pauses[j.Principal] = p
}

// Started records that j has started. If it is large enough, that ends the pause and its doubling.
func (b *Book) Started(j Job) {
	if p, known := b.pauses[j.Principal]; known && p.appliesTo(j) {
		delete(b.pauses, j.Principal)
	}
}

// Pause returns for how much longer the principal keeps no new room for j.
func (b *Book) Pause(now time.Duration, j Job) time.Duration {
	if p, known := b.pauses[j.Principal]; known && p.appliesTo(j) {
		return max(p.until-now, 0)
	}
	return 0
}
