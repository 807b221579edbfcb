package queue

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
)

// This file has running jobs that are on their way to an end: the program is stopping them, or some members have ended.

// Ending says why the program is stopping a running job. Pass it to [Queue.SetEnding].
type Ending uint8

// The reasons, from the weakest to the strongest. 0 means that the program is not stopping the job on its own.
const (
	Interrupted Ending = iota + 1 // Finish ends the job, and Requeue lets it wait again, as usual
	Requeued                      // it waits again, also after Finish
	Cancelled                     // it never runs again, also after Requeue or the loss of an agent
)

// SetEnding reports that the program has begun to stop a running job, although Batch.Stop may not have named it. The job holds
// its resources until Finish or Requeue. But waiting jobs count on its room, so no other job is stopped in vain. If it is called
// again for one attempt, the stronger reason stays.
func (q *Queue) SetEnding(now offer.Time, id JobID, e Ending) error {
	j, err := q.runningJob(id)
	if err == nil && (e == 0 || e > Cancelled) {
		err = fmt.Errorf("job %q: the Ending is %d; pass Interrupted, Requeued or Cancelled: %w", id, e, ErrJob)
	}
	if err != nil {
		return fmt.Errorf("set ending: %w", err)
	}
	q.change(now)
	q.stops.letEnd(j.run, e)
	return nil
}

// letEnd treats r like a job that was stopped, but for no other job.
func (s *stopper) letEnd(r *run, e Ending) {
	r.ending = max(r.ending, e)
	s.unmark(r)
	if r.state == running {
		s.setLeaving(r, "", stopping)
		s.dropVictim(r)
		s.q.kept.ended(r)
	}
}

// FinishMember reports that one member of a running job has ended. member is its index in Start.On. The job holds all its
// resources until its last member ends, and that call is like Finish. A repeated report returns ErrOldAttempt.
func (q *Queue) FinishMember(now offer.Time, id JobID, member int) error {
	j, err := q.runningJob(id)
	switch {
	case err != nil:
		return fmt.Errorf("finish a member: %w", err)
	case member < 0 || member >= j.count():
		return fmt.Errorf("job %q has no member %d; pass an index of Start.On: %w", id, member, ErrJob)
	case j.run.finished.has(member):
		return fmt.Errorf("job %q: member %d was reported before: %w", id, member, ErrOldAttempt)
	case j.run.finished.count() == j.count()-1:
		return q.Finish(now, id)
	}
	q.advance(now)
	j.run.finish(member)
	return nil
}

// checkEnding returns an error if Ending or Finished do not suit the job of s.
func checkEnding(s *Status) error {
	count, distinct := max(s.Job.Count, 1), slices.Compact(slices.Sorted(slices.Values(s.Finished)))
	switch {
	case s.Ending > Cancelled:
		return fmt.Errorf("has the Ending %d; take it from Status: %w", s.Ending, ErrJob)
	case s.State == Waiting && s.Ending == Cancelled:
		return fmt.Errorf("the job was cancelled, so it cannot wait again; leave it out: %w", ErrJob)
	case len(distinct) >= count || len(distinct) > 0 && (distinct[0] < 0 || distinct[len(distinct)-1] >= count):
		return fmt.Errorf("has %d members, and Finished has all of them or others; take it from Status: %w", count, ErrJob)
	}
	return nil
}
