package queue

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/google/btree"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// Errors of this package. They are wrapped with the id of the job. A call that returns an error has changed nothing.
var (
	ErrJob        = errors.New("queue: bad job")
	ErrJobExists  = errors.New("queue: a job with this id exists: finish or cancel it first")
	ErrUnknownJob = errors.New("queue: no such job: it was never submitted, or it has ended")
	ErrNotRunning = errors.New("queue: the job is not running")
	ErrConfig     = errors.New("queue: invalid configuration")
	ErrTooMany    = errors.New("queue: limit reached: raise it in Config, or wait until jobs end")
)

// JobID identifies a job, from Submit until its end.
type JobID string

// Job describes a job to place.
type Job struct {
	ID   JobID
	Role role.Name
	// Needs has the resources of each member: amounts such as cpus:1;mem:512. Ranges and sets, such as ports, are not
	// supported.
	Needs resource.Resources
	// Count is the number of members. All of them start at once, on one agent or on several. 0 means 1.
	Count int
	// Takes is an estimate of the run time, or 0 if it is unknown. With estimates, short jobs can start before a large
	// one that waits.
	Takes time.Duration
	// Priority orders the jobs of a role. The highest starts first.
	Priority int
	// Constraints limits the job to agents that match one of the groups. Without groups it may use any agent.
	Constraints []offer.ConstraintGroup
}

// Behind says what happens to jobs behind one that does not fit.
type Behind uint8

const (
	// Backfill lets later jobs start if they do not delay the first job that does not fit. If no estimates say when
	// that job can start, a number of jobs may pass it. Then agents are kept free for it until it starts. This protects
	// one job at a time.
	Backfill Behind = iota
	// Wait lets no other job start before it: first come, first served.
	Wait
	// Pass lets every job start that fits. A large job may wait for ever.
	Pass
)

// Fill says which agents are filled first.
type Fill uint8

const (
	// Pack fills the fullest agents first, so that large jobs find room on the others.
	Pack Fill = iota
	// Spread fills the emptiest agents first, so that one lost agent costs little.
	Spread
)

// Config has the settings of a Queue. The zero value is useful.
type Config struct {
	Weights  []role.Weight  // the default is 1
	Quota    []quota.Config // guarantees and limits of roles
	Fill     Fill
	Behind   Behind
	MaxJobs  int // waiting and running jobs; 0: 10,000,000
	MaxRoles int // roles with jobs; 0: 10,000
}

// Queue decides which job starts next, and where. The package comment describes its use.
type Queue struct {
	cfg   Config
	alloc *offer.Allocator
	batch offer.Batch
	now   offer.Time

	names   names
	agents  []*agent // by index; nil: unused
	agentAt map[offer.AgentID]int32
	spare   []int32
	order   order // agents with free resources
	version uint64

	jobs    map[JobID]*job
	tenants map[role.Name]*tenant
	roles   []*tenant // sorted by name
	bySlot  []*tenant // by handle in shares; nil: unused
	shares  *drf.Sorter
	totals  drf.Vec // total resources of all agents
	seq     int64
	waiting int
	started list // running jobs, in the order of their starts
	ends    *btree.BTreeG[*job]
	lost    []JobID

	changed bool     // a job may be able to start now
	owing   []*agent // agents with pieces in given
	run     run
	ahead   ahead
}

// Start names a job that starts now.
type Start struct {
	Job JobID
	On  []offer.AgentID // the agent of each member
}

// Lost names a running job that has lost an agent. It waits again, before all others of its role and priority.
type Lost struct{ Job JobID }

// Batch has the results of a Poll. The caller passes the same Batch again, so that its memory is reused.
type Batch struct {
	Start []Start
	Lost  []Lost
}

// New returns a queue without agents and jobs.
func New(cfg Config) (*Queue, error) {
	if cfg.MaxJobs <= 0 {
		cfg.MaxJobs = 10_000_000
	}
	if cfg.MaxRoles <= 0 {
		cfg.MaxRoles = 10_000
	}
	if cfg.Fill > Spread || cfg.Behind > Pass {
		return nil, fmt.Errorf("unknown value of Config.Fill (%d) or Config.Behind (%d): %w", cfg.Fill, cfg.Behind, ErrConfig)
	}
	q := &Queue{
		cfg: cfg, agentAt: map[offer.AgentID]int32{}, jobs: map[JobID]*job{}, tenants: map[role.Name]*tenant{},
		names: names{index: map[string]int{}}, ends: btree.NewG(32, endsEarlier),
	}
	q.order.spread = cfg.Fill == Spread
	q.bySlot, q.shares = make([]*tenant, cfg.MaxRoles), drf.New()
	var err error
	bounds := offer.Bounds{Frameworks: cfg.MaxRoles, Offers: math.MaxInt32}
	q.alloc, err = offer.New(offer.Config{Rules: rules(), Bounds: bounds, Policy: policy{q}})
	if err == nil {
		err = q.SetWeights(0, cfg.Weights...)
	}
	if err == nil {
		err = q.SetQuota(0, cfg.Quota...)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return q, nil
}

// rules returns the rules of the allocator. All its offers are accepted at once, so it needs no delays, no minimum and
// no hints.
func rules() offer.Rules {
	r := offer.DefaultRules(offer.V1)
	r.Coalesce, r.Interval, r.OfferLifetime, r.BackoffCap = 0, 0, 0, 0
	r.MinAllocatable = nil
	r.TurnRule, r.SplitRevocable, r.CapOffers, r.Hints = false, false, false, false
	return r
}

// SetWeights sets the weights of roles. Other roles keep their weights. If one weight is invalid, it changes none.
func (q *Queue) SetWeights(now offer.Time, ws ...role.Weight) error {
	if err := q.alloc.SetWeights(q.advance(now), ws); err != nil { // the allocator checks the weights
		return err
	}
	for _, w := range ws {
		must(q.shares.SetWeight(string(w.Role), w.Weight))
	}
	q.changed = true
	return nil
}

// SetQuota sets guarantees and limits of roles. An empty quota.Config removes a role's quota. If one quota is invalid,
// it changes none. Running jobs stay, even if they exceed a new limit.
func (q *Queue) SetQuota(now offer.Time, cs ...quota.Config) error {
	if err := q.alloc.SetQuota(q.advance(now), cs, true); err != nil {
		return err
	}
	q.changed, q.run.quota, q.run.guarantees = true, false, false
	for _, r := range q.alloc.Roles() {
		q.run.guarantees = q.run.guarantees || !r.Guarantee.IsEmpty()
		q.run.quota = q.run.quota || !r.Guarantee.IsEmpty() || r.Limit.Len() > 0
	}
	return nil
}

// advance sets the time. It never goes back.
func (q *Queue) advance(now offer.Time) offer.Time {
	q.now = max(q.now, now)
	return q.now
}

// Submit adds a job. It starts with the next Poll at the earliest.
func (q *Queue) Submit(now offer.Time, j Job) error {
	s, err := q.shapeOf(&j)
	if err != nil {
		return fmt.Errorf("submit job %q: %w", j.ID, err)
	}
	q.advance(now)
	q.wait(q.add(j.ID, s))
	return nil
}

// shapeOf checks a new job and returns its shape.
func (q *Queue) shapeOf(j *Job) (*shape, error) {
	switch {
	case j.ID == "":
		return nil, fmt.Errorf("Job.ID is empty: %w", ErrJob)
	case j.Role == "":
		return nil, fmt.Errorf("the job has no role; set Job.Role: %w", ErrJob)
	case q.jobs[j.ID] != nil:
		return nil, ErrJobExists
	case len(q.jobs) >= q.cfg.MaxJobs:
		return nil, fmt.Errorf("the queue already has %d jobs, and Config.MaxJobs allows no more: %w", len(q.jobs), ErrTooMany)
	}
	t, err := q.tenant(j.Role)
	if err != nil {
		return nil, err
	}
	return t.shape(&q.names, j)
}

// Finish reports that a running job has ended, with or without success. Its resources are free again.
func (q *Queue) Finish(now offer.Time, id JobID) error {
	j, err := q.running(id)
	if err != nil {
		return fmt.Errorf("finish: %w", err)
	}
	q.advance(now)
	q.stop(j)
	q.forget(j)
	return nil
}

// Requeue lets a running job wait again, before all others of its role and priority. Use it for jobs that ended because
// of a fault outside of the job.
func (q *Queue) Requeue(now offer.Time, id JobID) error {
	j, err := q.running(id)
	if err != nil {
		return fmt.Errorf("requeue: %w", err)
	}
	q.advance(now)
	q.again(j)
	return nil
}

func (q *Queue) running(id JobID) (*job, error) {
	j := q.jobs[id]
	switch {
	case j == nil:
		return nil, fmt.Errorf("job %q: %w", id, ErrUnknownJob)
	case len(j.on) == 0:
		return nil, fmt.Errorf("job %q: %w", id, ErrNotRunning)
	}
	return j, nil
}

// again stops j and lets it wait before all others.
func (q *Queue) again(j *job) {
	q.stop(j)
	j.front = true
	q.wait(j)
}

// Cancel removes a job. If it runs, stop it first, because its resources count as free at once.
func (q *Queue) Cancel(now offer.Time, id JobID) error {
	j := q.jobs[id]
	if j == nil {
		return fmt.Errorf("cancel job %q: %w", id, ErrUnknownJob)
	}
	q.advance(now)
	if len(j.on) > 0 {
		q.stop(j)
	} else {
		j.shape.leave(j)
		q.count(j.shape.tenant, -1)
		q.changed = true // others may have waited for it
		if q.ahead.job == j {
			q.ahead = ahead{}
		}
	}
	q.forget(j)
	return nil
}

// forget removes the record of a job that neither waits nor runs.
func (q *Queue) forget(j *job) {
	delete(q.jobs, j.id)
	j.shape.drop()
}

// stop frees the resources of j.
func (q *Queue) stop(j *job) {
	s := j.shape
	for _, p := range j.on {
		g := q.agents[p.agent]
		if len(g.given) == 0 {
			q.owing = append(q.owing, g)
		}
		g.given = addPiece(g.given, s, int(p.count))
		q.order.give(g, &s.needs, int64(p.count))
	}
	must(q.shares.Release(s.tenant.slot, &s.all))
	if s.takes > 0 {
		q.ends.Delete(j)
	}
	q.started.remove(j)
	j.on = nil
	q.changed = true
}

// Restore adds a job that already runs, for a new queue after a restart. on names the agent of each member, and since
// the time of the start. First restore the running jobs in the order of their starts, then submit the waiting ones in
// their order. Then the queue makes the same decisions as before the restart. You can also restore a job that has
// ended, without agents. Do this if its role has no more running jobs, to keep the role's place in the order of equal
// shares.
func (q *Queue) Restore(now, since offer.Time, j Job, on ...offer.AgentID) error {
	s, err := q.shapeOf(&j)
	if err == nil && len(on) != 0 && len(on) != s.count {
		err = fmt.Errorf("the job has %d members, but %d agents are named; name one agent for each member: %w", s.count, len(on), ErrJob)
	}
	var places []place
	for _, id := range on {
		i, ok := q.agentAt[id]
		if !ok {
			err = errors.Join(err, fmt.Errorf("agent %q: %w", id, offer.ErrUnknownAgent))
			break
		}
		places = addPlace(places, i)
	}
	if err != nil {
		return fmt.Errorf("restore job %q: %w", j.ID, err)
	}
	q.advance(now)
	if len(on) == 0 {
		must(q.shares.Grant(s.tenant.slot, &s.all))
		must(q.shares.Release(s.tenant.slot, &s.all))
		return nil
	}
	for _, p := range places {
		g := q.agents[p.agent]
		must(q.alloc.Charge(q.now, q.allocation(s, g), s.times(int(p.count))))
		q.order.take(g, &s.needs, int64(p.count))
	}
	q.begin(q.add(j.ID, s), places, since)
	return nil
}

// begin records that the members of j run on these places. Their resources were already taken.
func (q *Queue) begin(j *job, on []place, since offer.Time) {
	if len(on) == 1 {
		j.first[0] = on[0]
		j.on = j.first[:]
	} else {
		j.on = append([]place(nil), on...)
	}
	j.front, j.since = false, since
	must(q.shares.Grant(j.shape.tenant.slot, &j.shape.all))
	q.started.append(j)
	if j.shape.takes > 0 {
		q.ends.ReplaceOrInsert(j)
	}
}

// Poll does everything that is due at now. It replaces the contents of out by the lost jobs and the jobs that start.
func (q *Queue) Poll(now offer.Time, out *Batch) {
	q.advance(now)
	out.Start, out.Lost = out.Start[:0], out.Lost[:0]
	for _, id := range q.lost {
		out.Lost = append(out.Lost, Lost{id})
	}
	q.lost = q.lost[:0]
	if at, ok := q.NextDeadline(); ok && at <= q.now && q.waiting > 0 {
		q.place(out)
	}
	q.changed = false
}

// NextDeadline returns when the next Poll has something to do. It returns false if nothing will happen before the next
// call.
func (q *Queue) NextDeadline() (offer.Time, bool) {
	switch {
	case q.changed, len(q.lost) > 0:
		return q.now, true
	case q.ahead.job != nil && q.ahead.known && q.waiting > 0:
		return q.ahead.at, true // if a job runs longer than estimated, other jobs have more time
	}
	return 0, false
}

// Held returns the resources that the running jobs of a role, and of the roles below it, hold.
func (q *Queue) Held(r role.Name) resource.Quantities {
	var sum drf.Vec
	for _, t := range q.roles {
		if t.role == r || strings.HasPrefix(string(t.role), string(r)+"/") {
			held, _ := q.shares.Held(t.slot)
			sum.Add(&held)
		}
	}
	return q.names.quantities(&sum)
}

// Counts returns the number of waiting and of running jobs.
func (q *Queue) Counts() (waiting, running int) { return q.waiting, len(q.jobs) - q.waiting }

// must panics on errors that only a fault of this package can cause: the allocator refuses something that the queue's
// own books allow.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
