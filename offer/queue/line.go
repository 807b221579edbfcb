package queue

import (
	"container/heap"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/drf"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// job is the record of a waiting or running job.
type job struct {
	id         JobID
	shape      *shape
	seq        int64 // number in the order of submission
	front      bool  // the job was lost, and comes before all that were not
	passed     int32 // jobs that have started while this one was in Queue.ahead
	on         []place
	first      [1]place // memory for on, because most jobs have one place
	since      offer.Time
	prev, next *job // neighbours in the shape's line (waiting) or in Queue.started (running)
}

// place is a number of members on one agent.
type place struct{ agent, count int32 }

// addPlace adds one member on agent i. If the members of an agent are not next to each other, it has several places.
func addPlace(list []place, i int32) []place {
	if last := len(list) - 1; last >= 0 && list[last].agent == i {
		list[last].count++
		return list
	}
	return append(list, place{i, 1})
}

// before reports whether j comes before k. Both have the same role.
func (j *job) before(k *job) bool {
	switch {
	case j.shape.priority != k.shape.priority:
		return j.shape.priority > k.shape.priority
	case j.front != k.front:
		return j.front
	}
	return j.seq < k.seq
}

// list is a linked list of jobs.
type list struct{ first, last *job }

func (l *list) append(j *job) { l.insert(j, nil) }

// insert puts j before next, or at the end if next is nil.
func (l *list) insert(j, next *job) {
	j.next = next
	if next != nil {
		j.prev, next.prev = next.prev, j
	} else {
		j.prev, l.last = l.last, j
	}
	if j.prev != nil {
		j.prev.next = j
	} else {
		l.first = j
	}
}

func (l *list) remove(j *job) {
	if j.prev != nil {
		j.prev.next = j.next
	} else {
		l.first = j.next
	}
	if j.next != nil {
		j.next.prev = j.prev
	} else {
		l.last = j.prev
	}
	j.prev, j.next = nil, nil
}

// shape has all jobs of a role with the same needs, count, constraints and so on. If the first of them does not fit,
// the others do not fit either. So many waiting jobs cost little.
type shape struct {
	tenant   *tenant
	key      string
	needs    drf.Vec
	all      drf.Vec            // needs of all members together
	one      resource.Resources // the same as needs
	bunch    resource.Resources // needs of bunchOf members
	bunchOf  int
	count    int
	takes    time.Duration
	priority int
	groups   []offer.ConstraintGroup
	match    *offer.Match // nil: any agent
	jobs     int          // waiting and running jobs

	line     list // waiting jobs
	at       int  // index in tenant.ready or tenant.stuck
	why      cause
	hopeless bool   // the last search found no room, and no agent has gained any
	cursor   int    // agents before this index have no room, in run number seen
	seen     uint64 //
	most     int    // members that fit if all agents are empty, at most count,
	mostAt   uint64 // valid for this Queue.version
}

// cause is the reason why no job of a shape started.
type cause uint8

const (
	none     cause = iota
	full           // no agents have enough room
	limited        // because of a limit, or of guarantees of other roles
	keptFree       // the free room is kept for a job that waits longer
)

// times returns the needs of n members.
func (s *shape) times(n int) resource.Resources {
	switch {
	case n == 1:
		return s.one
	case n != s.bunchOf:
		s.bunch, s.bunchOf = multiply(s.one, n), n
	}
	return s.bunch
}

// multiply returns n times r, for n > 0.
func multiply(r resource.Resources, n int) resource.Resources {
	var sum resource.Resources
	for ; ; r = r.Add(r) {
		if n&1 == 1 {
			sum = sum.Add(r)
		}
		if n >>= 1; n == 0 {
			return sum
		}
	}
}

// drop removes a job of s. A shape without jobs is kept for a while, because the next job often has the same shape.
func (s *shape) drop() {
	s.jobs--
	if s.jobs > 0 {
		return
	}
	t := s.tenant
	t.idle++
	if t.idle > len(t.shapes)/2+16 {
		for _, old := range t.list {
			if old.jobs == 0 {
				delete(t.shapes, old.key)
			}
		}
		t.list = slices.DeleteFunc(t.list, func(old *shape) bool { return old.jobs == 0 })
		t.idle, t.last = 0, nil
	}
}

// tenant is the record of a role with current or earlier jobs.
type tenant struct {
	role      role.Name
	framework offer.FrameworkID
	slot      drf.Client // handle in Queue.shares
	waiting   int

	shapes map[string]*shape
	list   []*shape // the same shapes as a list
	idle   int      // number of shapes without jobs
	last   *shape   // shape of the latest job, because the next one is often the same
	ready  shapes   // shapes with waiting jobs that may fit, ordered by their first jobs
	stuck  []*shape // shapes that did not fit at the last attempt
	done   uint64   // the run in which no more jobs of the role can start
}

// tenant returns the record of a role. It creates the record if necessary.
func (q *Queue) tenant(r role.Name) (*tenant, error) {
	if t := q.tenants[r]; t != nil {
		return t, nil
	}
	if len(q.roles) >= q.cfg.MaxRoles {
		q.dropIdle()
		if len(q.roles) >= q.cfg.MaxRoles {
			return nil, fmt.Errorf("%d roles already have jobs, and Config.MaxRoles allows no more: %w", len(q.roles), ErrTooMany)
		}
	}
	t := &tenant{role: r, framework: offer.FrameworkID(r), slot: drf.Client(slices.Index(q.bySlot, nil)), shapes: map[string]*shape{}}
	err := q.alloc.AddFramework(q.now, offer.FrameworkSpec{
		ID: t.framework, Roles: []role.Name{r}, Capabilities: offer.GPUResources | offer.RegionAware,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrJob, err)
	}
	must(q.shares.Add(t.slot, string(r), false))
	q.bySlot[t.slot], q.tenants[r] = t, t
	at, _ := slices.BinarySearchFunc(q.roles, r, func(t *tenant, r role.Name) int { return strings.Compare(string(t.role), string(r)) })
	q.roles = slices.Insert(q.roles, at, t)
	return t, nil
}

// dropIdle removes the roles without jobs. Then the order among equal shares starts anew for them.
func (q *Queue) dropIdle() {
	q.roles = slices.DeleteFunc(q.roles, func(t *tenant) bool {
		if len(t.list) > t.idle {
			return false
		}
		must(q.alloc.RemoveFramework(q.now, t.framework))
		must(q.shares.Remove(t.slot))
		q.bySlot[t.slot] = nil
		delete(q.tenants, t.role)
		return true
	})
}

// shape checks the needs of j and returns its shape.
func (t *tenant) shape(n *names, j *Job) (*shape, error) {
	count := max(j.Count, 1)
	if s := t.last; s != nil && s.count == count && s.takes == j.Takes && s.priority == j.Priority && len(j.Constraints) == 0 &&
		s.match == nil && s.one.Equal(j.Needs) {
		return s, nil
	}
	if err := check(j); err != nil {
		return nil, err
	}
	key := fmt.Sprint(j.Needs, "|", count, "|", int64(j.Takes), "|", j.Priority)
	for _, g := range j.Constraints {
		text, err := g.MarshalJSON()
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrJob, err)
		}
		key += "|" + string(text)
	}
	s := t.shapes[key]
	if s == nil {
		needs, err := n.vec(j.Needs.ScalarQuantities())
		if err != nil {
			return nil, err
		}
		s = &shape{
			tenant: t, key: key, needs: needs, one: j.Needs, count: count, takes: j.Takes, priority: j.Priority, at: -1,
			groups: slices.Clone(j.Constraints),
		}
		addTimes(&s.all, &needs, int64(count))
		if len(j.Constraints) > 0 {
			m, err := offer.NewMatch(s.groups)
			if err != nil {
				return nil, fmt.Errorf("%w: %w", ErrJob, err)
			}
			s.match = &m
		}
		t.shapes[key], t.list = s, append(t.list, s)
		t.idle++
	}
	t.last = s
	return s, nil
}

// maxMembers is the largest Job.Count.
const maxMembers = 1_000_000

func check(j *Job) error {
	switch {
	case j.Needs.IsEmpty():
		return fmt.Errorf("needs nothing; set Needs, for example to cpus:1: %w", ErrJob)
	case j.Count < 0 || j.Count > maxMembers:
		return fmt.Errorf("has Count %d; it must be from 1 to %d: %w", j.Count, maxMembers, ErrJob)
	case j.Takes < 0:
		return fmt.Errorf("has Takes %v; set it to 0 if the time is unknown: %w", j.Takes, ErrJob)
	}
	for e := range j.Needs.All() {
		if e.Kind != resource.KindScalar || len(e.Reservations) > 0 || e.Revocable || e.Shared || e.Disk != nil {
			return fmt.Errorf("needs %s; only plain amounts such as cpus:1 are supported: %w", e, ErrJob)
		}
	}
	return nil
}

// add creates the record of a new job.
func (q *Queue) add(id JobID, s *shape) *job {
	if s.jobs == 0 {
		s.tenant.idle--
	}
	s.jobs++
	q.seq++
	j := &job{id: id, shape: s, seq: q.seq}
	q.jobs[id] = j
	return j
}

// wait puts j into the line of its shape.
func (q *Queue) wait(j *job) {
	s, t := j.shape, j.shape.tenant
	next := (*job)(nil)
	if j.front {
		for next = s.line.first; next != nil && next.before(j); next = next.next {
		}
	}
	s.line.insert(j, next)
	q.count(t, 1)
	switch {
	case s.at < 0:
		t.ready.push(s)
	case s.why == none && s.line.first == j:
		heap.Fix(&t.ready, s.at)
	}
	if s.why == none {
		q.changed = true
	}
}

// count changes the number of waiting jobs of t by n. Only roles with waiting jobs are in the order of shares.
func (q *Queue) count(t *tenant, n int) {
	was := t.waiting > 0
	t.waiting += n
	q.waiting += n
	if is := t.waiting > 0; is != was {
		must(q.shares.SetActive(t.slot, is))
	}
}

// leave removes j from the line of s.
func (s *shape) leave(j *job) {
	first := s.line.first == j
	s.line.remove(j)
	t := s.tenant
	switch {
	case s.line.first == nil && s.why == none:
		heap.Remove(&t.ready, s.at)
	case s.line.first == nil:
		t.unstick(s)
	case first && s.why == none:
		heap.Fix(&t.ready, s.at)
	}
}

// block moves s, the first shape in ready, to the shapes that do not fit, and records the reason.
func (t *tenant) block(s *shape, why cause) {
	heap.Remove(&t.ready, s.at)
	s.why, s.at = why, len(t.stuck)
	t.stuck = append(t.stuck, s)
}

// unstick removes s from the shapes that do not fit.
func (t *tenant) unstick(s *shape) {
	last := len(t.stuck) - 1
	t.stuck[s.at] = t.stuck[last]
	t.stuck[s.at].at = s.at
	t.stuck[last] = nil
	t.stuck = t.stuck[:last]
	s.why, s.at = none, -1
}

// shapes is a heap, ordered by the first job of each shape.
type shapes []*shape

func (l shapes) Len() int           { return len(l) }
func (l shapes) Less(i, j int) bool { return l[i].line.first.before(l[j].line.first) }
func (l shapes) Swap(i, j int) {
	l[i], l[j] = l[j], l[i]
	l[i].at, l[j].at = i, j
}

func (l *shapes) push(s *shape) { heap.Push(l, s) }

// Push is for package heap.
func (l *shapes) Push(x any) {
	s := x.(*shape)
	s.at = len(*l)
	*l = append(*l, s)
}

// Pop is for package heap. It removes the last element.
func (l *shapes) Pop() any {
	last := len(*l) - 1
	s := (*l)[last]
	(*l)[last] = nil
	*l = (*l)[:last]
	s.at = -1
	return s
}
