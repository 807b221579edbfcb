// Package recent makes weights hold among more roles than slots, for the allocator and for the job queue.
//
// Sibling roles are a crowd while one of them waits and holds only a few jobs, because present shares are then too coarse for weights.
// In a crowd, a role's lead is added to its share: the resource time that it has had beyond the poorest waiting sibling, divided by its
// weight. No role stays more than a few jobs ahead of the next one that waits, so debts and credits stay small.
//
// Rivals for the same slots take turns, so they stay close, and their leads are exact. Only roles that do not compete drift apart, for
// example because of constraints or limits. That is the part that is forgotten.
//
// Work is a share times nanoseconds. Every product is converted to float64 before it is added, so all processors compute the same bits.
package recent

import "time"

// Roles connects the accounts to their owner, whose record of a role is an R.
type Roles[R any] interface {
	Now() time.Duration
	Describe(R) Role
	Reorder(R) // its Account.Lead has changed
	Closed(R)  // its account has nothing to remember
}

// A Role is the present state of a role, with the roles below it.
type Role struct {
	Weight float64
	Share  float64 // of its running jobs, without the weight
	Past   float64 // its past use, if there is a half-life
	Holds  bool
	Waits  bool
}

func (r *Role) isBusy() bool { return r.Holds || r.Waits }

const (
	fewJobs = 8 // with so many running jobs, the present share is exact enough
	meanOf  = 8 // the means of an account cover about so many jobs
)

// An Account has the recent work of one role. The zero value is closed; Group.Update opens it.
type Account[R any] struct {
	owner R
	group *Group[R] // nil: it is closed
	index int       // in group.accounts

	role Role
	at   time.Duration // of role and lead
	lead float64       // work, divided by the weight

	surcharge   float64 // on its work, for past use
	idleReviews int     // since it was last busy

	jobs     int     // that have ended, up to meanOf
	jobShare float64 // their mean
	jobWork  float64 // the mean work between their ends
	newWork  float64 // since the last end
}

// Lead returns what recent work adds to the weighted share of the role. One job of the usual length counts as if it still ran. Outside a
// crowd, the result is 0.
func (a *Account[R]) Lead() float64 {
	if !a.InCrowd() {
		return 0
	}
	return a.lead / a.group.runTime
}

// InCrowd reports whether the role and its siblings are a crowd.
func (a *Account[R]) InCrowd() bool { return a.group != nil && a.group.isCrowd() }

// TakesTurns reports whether the role is in a crowd, and holds so few jobs that it can get its share only over time.
func (a *Account[R]) TakesTurns() bool { return a.InCrowd() && a.holdsFew() }

// IsAhead reports whether recent work puts the role behind a sibling that comes now.
func (a *Account[R]) IsAhead() bool { return a.InCrowd() && a.lead > a.group.entry }

// Round returns how many equal jobs its crowd starts for each one of the role. Outside a crowd, it is 1.
func (a *Account[R]) Round() float64 {
	if !a.InCrowd() {
		return 1
	}
	return max(a.group.weight/a.role.Weight, 1)
}

func (a *Account[R]) holdsFew() bool { return !a.role.Holds || a.role.Share < fewJobs*a.jobShare }

// advance counts the work until now.
func (a *Account[R]) advance(now time.Duration) {
	if a.role.Share > 0 && now > a.at {
		work := float64(a.role.Share * float64(now-a.at))
		a.newWork += work
		a.lead = min(a.lead+a.price(work), mostLead)
	}
	a.at = now
}

// mostLead keeps leads finite, whatever the weights are.
const mostLead = 1e250

// price returns what some work adds to the lead.
func (a *Account[R]) price(work float64) float64 { return work * (1 + a.surcharge) / a.role.Weight }

// countJob adds a job that has ended to the means.
func (a *Account[R]) countJob(share float64) {
	a.jobs = min(a.jobs+1, meanOf)
	a.jobShare += (share - a.jobShare) / float64(a.jobs)
	a.jobWork += (a.newWork - a.jobWork) / float64(a.jobs)
	a.newWork = 0
}
