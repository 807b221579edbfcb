package pool

import (
	"context"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
)

// attempt is one start of a job. It ends only when its holders say so. Thus no job runs twice at a time, and no resources
// are used twice.
type attempt struct {
	start queue.Start      // On is nil while the job waits
	one   [1]offer.AgentID // memory for start.On
	held  bool             // somebody has got the start

	cause  error           // why the holders should give up; nil: they should not
	ctx    context.Context // nil: nobody has asked for it yet
	cancel context.CancelCauseFunc
}

// allMembers is the queue.Start.Member of a start that stands for a whole gang.
const allMembers = -1

func (a *attempt) runs() bool { return a.start.On != nil }

// ending returns the queue.Ending of j, which is 0 while it waits.
func (p *Pool) ending(j *job) queue.Ending {
	if j.cause == nil { // saves time: each Ending comes with a cause
		return 0
	}
	st, _ := p.queue.Status(j.id)
	return st.Ending
}

// finished returns the members of a running job that were reported.
func (p *Pool) finished(j *job) []int {
	if !p.reportsMembers(j) {
		return nil
	}
	st, _ := p.queue.Status(j.id)
	return st.Finished
}

// reportsMembers reports whether the members of a running job can end one by one.
func (p *Pool) reportsMembers(j *job) bool { return p.pull && len(j.start.On) > 1 }

// giveUp tells the holders to stop. The first cause counts.
func (a *attempt) giveUp(cause error) {
	if a.cause == nil {
		a.cause = cause
	}
	if a.cancel != nil {
		a.cancel(cause)
	}
}

// begin records a start of the queue, and answers the calls that wait for it.
func (p *Pool) begin(s *queue.Start) {
	j := p.jobs[s.Job]
	p.occupy(j, s)
	for _, w := range j.waiters {
		j.handOut(w, j.whole())
	}
	j.waiters = nil
	for i := 0; p.pull && i < len(s.On); i++ { // the queue has used up their asks already
		g := p.agents[s.On[i]]
		j.handOut(g.askers[0], i)
		g.askers[0], g.askers = nil, g.askers[1:]
	}
}

func (p *Pool) occupy(j *job, s *queue.Start) {
	j.start = clone(*s, j.one[:0])
	j.start.Submission = j.submission
	for _, id := range s.On {
		p.agents[id].jobs[j] = struct{}{}
	}

	j.expendable = false
	p.recount(j)
}

// clone returns a copy of s that shares no memory with it. It appends the agents to on.
func clone(s queue.Start, on []offer.AgentID) queue.Start {
	s.On, s.Devices = append(on, s.On...), slices.Clone(s.Devices)
	for i, devices := range s.Devices {
		s.Devices[i] = slices.Clone(devices)
	}
	return s
}

// interrupt asks the holders of a running job to stop. Without holders, the attempt ends at once. e is 0 if the queue need not
// be told.
func (p *Pool) interrupt(now offer.Time, j *job, e queue.Ending, cause error) {
	j.giveUp(cause)
	if e != 0 {
		_ = p.queue.SetEnding(now, j.id, e) // it runs
	}
	if !j.held {
		p.requeue(now, j)
	}
}

// requeue ends the attempt of j, and lets it wait again unless it is cancelled.
func (p *Pool) requeue(now offer.Time, j *job) {
	if p.ending(j) == queue.Cancelled || p.queue.Requeue(now, j.id) != nil {
		p.remove(now, j)
		return
	}
	p.endAttempt(now, j)
	p.recount(j)
}

// endAttempt is called when j no longer runs in the queue.
func (p *Pool) endAttempt(now offer.Time, j *job) {
	for _, id := range j.start.On {
		if g := p.agents[id]; g != nil { // nil: it has gone with an earlier member
			delete(g.jobs, j)
			p.dropIfUnused(now, id, g)
		}
	}
	j.giveUp(context.Canceled)
	j.attempt = attempt{}
	if j.submission == 0 {
		j.submission = p.nextSubmission()
	}
}

// Finish reports that the work of a start has ended, with or without success. A start from [Pool.Next] stands for one
// member: a gang holds all its resources until each member is reported. A start from [Pool.Wait] stands for all members.
//
// A late or repeated report changes nothing. Its error wraps [queue.ErrOldAttempt], or [queue.ErrUnknownJob] if the job has
// ended. Finish has no effect on a job of [Pool.Do], which ends when its function returns.
func (p *Pool) Finish(s queue.Start) error {
	return p.change(func(now offer.Time) error {
		j, err := p.attemptOf(&s)
		if err != nil {
			return fmt.Errorf("finish: %w", err)
		}
		p.report(now, j, s.Member)
		return nil
	})
}

// Requeue is like [Pool.Finish], but the job then waits again, before all others of its role and priority. Use it if the
// worker never got the job, or has given it up because its [Pool.Context] has ended.
//
// A gang runs again as a whole. So Requeue ends the context of the other members, and the gang waits again when each of
// them is reported. For a job of [Pool.Do], Requeue only ends the context of the function.
func (p *Pool) Requeue(s queue.Start) error {
	return p.change(func(now offer.Time) error {
		j, err := p.attemptOf(&s)
		if err != nil {
			return fmt.Errorf("requeue: %w", err)
		}
		j.giveUp(errRequeued)
		_ = p.queue.SetEnding(now, j.id, queue.Requeued) // it runs
		p.report(now, j, s.Member)
		return nil
	})
}

// report records that a member has ended. The attempt ends with its last member.
func (p *Pool) report(now offer.Time, j *job, member int) {
	if j.byDo {
		return
	}
	if p.reportsMembers(j) && member != allMembers && len(p.finished(j)) < len(j.start.On)-1 {
		_ = p.queue.FinishMember(now, j.id, member) // attemptOf has checked the member
		return
	}
	if p.ending(j) == queue.Requeued {
		p.requeue(now, j)
	} else {
		p.remove(now, j)
	}
}

// attemptOf returns the job of s, if s still counts.
func (p *Pool) attemptOf(s *queue.Start) (*job, error) {
	j := p.jobs[s.Job]
	switch {
	case j == nil:
		return nil, fmt.Errorf("job %q: %w", s.Job, queue.ErrUnknownJob)
	case !j.runs() || s.Attempt != j.start.Attempt || j.isOtherThan(s.Submission):
		return nil, fmt.Errorf("job %q, attempt %d: %w", s.Job, s.Attempt, queue.ErrOldAttempt)
	case s.Member < allMembers || s.Member >= len(j.start.On):
		return nil, fmt.Errorf("job %q has no member %d; pass the start that Next or Wait has returned: %w", s.Job, s.Member, queue.ErrJob)
	case slices.Contains(p.finished(j), s.Member):
		return nil, fmt.Errorf("job %q, attempt %d: member %d was reported before: %w", s.Job, s.Attempt, s.Member, queue.ErrOldAttempt)
	}
	return j, nil
}

// isOtherThan reports whether a start with this submission belongs to an earlier job with the id of j. A start may have
// been rebuilt without its submission.
func (j *job) isOtherThan(submission uint64) bool {
	return submission != 0 && j.submission != 0 && submission != j.submission
}

// Context returns a context that ends when the holder of s should give up. context.Cause says why:
//
//   - It is a [StopError] if the job was stopped for another one.
//   - It wraps [ErrAgentRemoved] if an agent of the job is gone.
//   - It wraps context.Canceled if the job was cancelled, a member was requeued, or the attempt is over.
//
// The job keeps its resources until the holder calls [Pool.Requeue] or [Pool.Finish]. If nothing has to be stopped first,
// no goroutine is needed for that:
//
//	context.AfterFunc(p.Context(s), func() { _ = p.Requeue(s) })
func (p *Pool) Context(s queue.Start) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	j, err := p.attemptOf(&s)
	if err != nil {
		ctx, cancel := context.WithCancelCause(context.Background())
		cancel(fmt.Errorf("%w: %w", context.Canceled, err))
		return ctx
	}
	if j.ctx == nil {
		j.ctx, j.cancel = context.WithCancelCause(context.Background())
		if j.cause != nil {
			j.cancel(j.cause)
		}
	}
	return j.ctx
}
