package batch

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/protocol/wiring"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// calls has the calls of Do. A job of Do has a call until it ends, also if its caller has left. So a later call with the same id can
// wait for that end.
type calls struct {
	byJob map[queue.JobID]*call
	ended error // what new calls return, because the session has ended

	// left has the calls whose jobs ran at the end of a session, also those that have their result by now. Callers of the next session can
	// take them over until leftUntil.
	left      map[queue.JobID]*call
	leftUntil offer.Time

	failed []wiring.FailedCall // the latest failures that the master does not know, for the web page
}

// call is the wait for the end of one job.
type call struct {
	id     queue.JobID
	done   chan struct{} // closed when result and err are set
	result []byte
	err    error
	job    *job // only of a call in calls.left
}

func newCalls() *calls {
	return &calls{byJob: map[queue.JobID]*call{}, left: map[queue.JobID]*call{}, leftUntil: never}
}

func (cs *calls) begin(id queue.JobID) *call {
	c := &call{id: id, done: make(chan struct{})}
	cs.byJob[id] = c
	return c
}

func (cs *calls) has(id queue.JobID) bool { return cs.byJob[id] != nil }

// answer lets the call of a job return, if there is one.
func (cs *calls) answer(id queue.JobID, result []byte, err error) {
	c := cs.byJob[id]
	if c == nil {
		return
	}

	delete(cs.byJob, id)
	c.result, c.err = result, err
	close(c.done)
}

// end gives the last status of a job to its call, if there is one.
func (cs *calls) end(id queue.JobID, last msg.TaskStatus) {
	if last.State == msg.TaskFinished && last.Reason != ReasonResultLost {
		cs.answer(id, last.Data, nil)
	} else {
		cs.answer(id, nil, &JobError{Job: id, Last: last})
	}
}

// fail lets a caller return before its job has ended.
func (cs *calls) fail(id queue.JobID, err error) {
	cs.answer(id, nil, fmt.Errorf("job %q: %w", id, err))
	cs.begin(id)
}

// Limits of calls.failed.
const (
	mostFailures     = 100
	mostFailureBytes = 1000 // of each text
)

// noteFailure remembers why a call has failed. running is the task that is killed for it, or nil.
func (cs *calls) noteFailure(now offer.Time, spec queue.Job, task msg.TaskInfo, running *member, cause string) {
	cut := func(text string) string { return strings.Clone(msg.CutText(text, mostFailureBytes)) }
	failure := wiring.FailedCall{Job: cut(string(spec.ID)), Role: role.Name(cut(string(spec.Role))), Needs: spec.Needs, Cause: cut(cause), At: now}

	if task.Executor != nil {
		failure.Function = cut(taskmeta.FunctionName(task.Executor.ID, *task.Executor))
	}
	if running != nil {
		failure.Task, failure.Agent = string(running.id), running.agent.spec.ID
	}

	cs.failed = append(cs.failed[max(len(cs.failed)+1-mostFailures, 0):], failure)
}

// endSession lets all callers return ErrEnded, and returns the ids of their jobs.
func (cs *calls) endSession(cause error) []queue.JobID {
	cs.ended = ErrEnded
	if cause != nil {
		cs.ended = fmt.Errorf("%w: %w", ErrEnded, cause)
	}
	cs.leftUntil = never

	ids := slices.Sorted(maps.Keys(cs.byJob))
	for _, id := range ids {
		cs.fail(id, cs.ended)
	}
	return ids
}

// leave keeps the result of a running job for a caller of the next session.
func (cs *calls) leave(j *job) {
	c := cs.byJob[j.ID]
	c.job = j
	cs.left[j.ID] = c
}

// isFor reports whether a left call has the same tenant, function and input as a new one.
func (c *call) isFor(spec queue.Job, task msg.TaskInfo) bool {
	own := c.job.task
	isSameProgram := reflect.DeepEqual(own.Command, task.Command) &&
		slices.Equal(taskmeta.FunctionKeys(own.Executor), taskmeta.FunctionKeys(task.Executor))
	return isSameProgram && c.job.Role == spec.Role && bytes.Equal(own.Data, task.Data)
}

func (cs *calls) beginSession(now offer.Time) {
	cs.ended = nil
	if len(cs.left) > 0 {
		cs.leftUntil = now.Add(submitWait)
	}
}

// takeLeft removes and returns the call that an earlier session has left for a job, or nil.
func (cs *calls) takeLeft(id queue.JobID) *call {
	c := cs.left[id]
	delete(cs.left, id)
	return c
}

// expire forgets the calls that nobody has taken over in time. It returns those of their jobs that still run.
func (cs *calls) expire(now offer.Time) (running []queue.JobID) {
	if now < cs.leftUntil {
		return nil
	}

	cs.leftUntil = never
	for _, id := range slices.Sorted(maps.Keys(cs.left)) {
		if cs.takeLeft(id) == cs.byJob[id] {
			running = append(running, id)
		}
	}
	return running
}
