package queue

import (
	"fmt"
	"math"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/resource"
)

// Update replaces the job with the id of j. A waiting job keeps its place in the order of submission, and all its fields
// may change. Of a running job only Priority, Protected, Takes, Data, SemaphoreLimit and Hold may change; Hold counts if
// the job waits again.
func (q *Queue) Update(now offer.Time, j Job) error {
	old := q.jobs[j.ID]
	if old == nil {
		return fmt.Errorf("update job %q: %w", j.ID, ErrUnknownJob)
	}
	c, err := q.compile(&j)
	if err == nil && old.run != nil {
		err = q.checkUnchanged(old, &j, c)
	}
	if err != nil {
		return fmt.Errorf("update job %q: %w", j.ID, err)
	}
	q.change(now)
	old.setData(j.Data)
	if j.Priority != old.ownPriority() || j.Role != old.leaf.name {
		q.stops.yields.forget(j.ID) // it may now be right to undo its stops
	}
	switch {
	case old.run != nil:
		q.updateRunning(old, &j)
	case q.keepsItsPlace(old, &j, c):
		q.setPrefer(old, c.prefer)
	default:
		q.updateWaiting(old, &j, c)
	}

	if j.Semaphore != "" {
		q.jobs[j.ID].ticket().SetLimit(j.SemaphoreLimit)
	}
	return nil
}

// difference returns a field in which spec differs from j, or "". It leaves out Prefer, and those that may always change.
func (q *Queue) difference(j *job, spec *Job, c compiled) string {
	old := q.specOf(j)
	switch {
	case spec.Role != old.Role:
		return "Role"
	case !spec.Needs.ScalarQuantities().Equal(old.Needs.ScalarQuantities()):
		return "Needs"
	case max(spec.Count, 1) != old.Count:
		return "Count"
	case math.Round(spec.GPUShare*whole) != math.Round(old.GPUShare*whole):
		return "GPUShare"
	case spec.Apart != old.Apart:
		return "Apart"
	case !slices.Equal(spec.Hosts, old.Hosts):
		return "Hosts"
	case c.match != j.class.match:
		return "Constraints"
	case spec.Key != old.Key:
		return "Key"
	case max(spec.KeyLimit, 1) != max(old.KeyLimit, 1):
		return "KeyLimit"
	case spec.Semaphore != old.Semaphore:
		return "Semaphore"
	}
	return ""
}

// specOf returns the description of j.
func (q *Queue) specOf(j *job) Job {
	spec := Job{ID: j.id, Role: j.leaf.name, Count: j.count(), Takes: j.demand().takes(), Priority: j.ownPriority(), Protected: j.class.protected, Hold: j.hold}
	spec.Apart, spec.Data = j.class.apart, j.programData()
	var needs []resource.Resource
	for i, amount := range j.needs() {
		if i == gpus && j.class.gpus == sharedDevice {
			spec.GPUShare = float64(amount) / whole
			continue
		}
		for left := resource.Scalar(amount); left > 0; left -= resource.MaxScalar { // only a sum can be larger
			needs = append(needs, resource.Resource{Name: q.names.List[i], Kind: resource.KindScalar, Scalar: min(left, resource.MaxScalar)})
		}
	}
	spec.Needs, _ = resource.Build([]resource.Option{resource.ForeignNames(), resource.Stored()}, needs...) // they were valid before
	if m := j.class.match; m != nil {
		spec.Constraints, spec.Hosts = cloneGroups(m.groups), slices.Clone(m.hosts)
	}
	for _, m := range j.prefer {
		spec.Prefer = append(spec.Prefer, cloneGroups(m.groups)...)
	}
	if j.key != nil {
		spec.KeyLimit = j.key.limit
	}
	if l := j.keyLine(); l != nil {
		spec.Key = l.name
	}
	if t := j.ticket(); t != nil {
		spec.Semaphore, spec.SemaphoreLimit = t.Spec()
	}
	return spec
}

func (q *Queue) checkUnchanged(j *job, spec *Job, c compiled) error {
	field := q.difference(j, spec, c)
	if field == "" && !slices.Equal(c.prefer, j.prefer) {
		field = "Prefer"
	}
	if field != "" {
		return fmt.Errorf("the job runs, so its %s cannot change; only Priority, Protected, Takes, Data, SemaphoreLimit and Hold can: %w", field, ErrJob)
	}
	return nil
}

// keepsItsPlace reports whether a waiting job can keep its lane, and the room that is kept or promised for it.
func (q *Queue) keepsItsPlace(j *job, spec *Job, c compiled) bool {
	return spec.Priority == j.ownPriority() && spec.Hold == j.hold && spec.Protected == j.class.protected &&
		spec.Takes == j.demand().takes() && q.difference(j, spec, c) == ""
}

// updateWaiting replaces the record of a waiting job.
func (q *Queue) updateWaiting(old *job, spec *Job, c compiled) {
	q.lobby.leave(old)
	j := q.add(spec, c) // before the old one goes, so that their class and role stay
	j.number, j.seq, j.submitted, j.attempt, j.front, j.lost = old.number, old.seq, old.submitted, old.attempt, old.front, old.lost
	q.number--
	q.kept.inherit(j, old)
	q.lobby.enter(j)
	q.discard(old)
	q.stops.welcome(j)
}

func (q *Queue) updateRunning(j *job, spec *Job) {
	j.hold = spec.Hold
	if spec.Priority == j.ownPriority() && spec.Protected == j.class.protected && spec.Takes == j.demand().takes() {
		return
	}
	r, was := j.run, j.class
	q.stops.unmark(r)
	q.untrack(r)
	q.book(r, -1)
	j.priority = spec.Priority
	j.demand().setTakes(spec.Takes)
	traits := was.traits
	traits.protected = spec.Protected
	q.joinClass(j, traits)
	q.leaveClass(was)
	q.book(r, 1)
	q.track(r, q.expectedEnd(r))
	q.lobby.updated(j)

	// The job may end at another time, and count differently for guarantees.
	q.ease(j.leaf)
	q.kept.ended(r)
	q.kept.hopeAgain()
}
