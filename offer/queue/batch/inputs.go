package batch

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
)

// sendableInput is the most Data that any launch can carry. A message has it in base64.
var sendableInput = (msg.DefaultCodecBounds().Bytes - callOverhead) / 4 * 3

// LimitInput tells s its master's Bounds.TaskData, so that a call with a larger input fails at once. 0 means unknown. Package proffer
// calls it before each session.
func (s *Scheduler) LimitInput(bytes int) { s.maxInput.Store(int64(bytes)) }

// checkInput returns the error that a launch with this input would get, so that its call need not wait for a worker.
func (s *Scheduler) checkInput(id queue.JobID, input []byte) error {
	if s.cfg.Launch != nil || s.cfg.LaunchMembers != nil { // they may replace the input
		return nil
	}

	limit := limitExceededBy(len(input), int(s.maxInput.Load()))
	if limit == "" {
		return nil
	}

	s.lock()
	defer s.mu.Unlock()

	text := fmt.Sprintf("its input has %d bytes, and %s; pass the name of a file instead", len(input), limit)
	return &JobError{Job: id, Last: msg.TaskStatus{
		State:   msg.TaskError,
		Source:  msg.SourceMaster,
		Reason:  msg.ReasonTaskInvalid,
		Message: text,
		Time:    s.now,
	}}
}

// limitExceededBy names the lowest limit, if an input of this size exceeds it. bound is the master's; 0: unknown.
func limitExceededBy(size, bound int) string {
	isLowest := bound > 0 && bound <= sendableInput

	switch {
	case isLowest && size > bound:
		return fmt.Sprintf("the master's Bounds.TaskData allows %d", bound)
	case size <= sendableInput:
		return ""
	case bound > 0:
		return fmt.Sprintf("a launch carries less than %d", sendableInput)
	}
	return fmt.Sprintf("the master's Bounds.TaskData allows %d by default, and never more than %d", msg.DefaultStatusBounds().Data, sendableInput)
}
