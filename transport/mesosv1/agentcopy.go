package mesosv1

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/task/output"
)

// The pause between two reads of a file doubles while there is no new output.
const (
	shortestPoll = 10 * time.Millisecond
	longestPoll  = 250 * time.Millisecond
)

// MissingError means that a part of a task's output is missing. The rest was copied. A count of -1 means that the number is unknown.
type MissingError struct {
	Replaced int64 // bytes that were removed before they were read, usually by a rotation
	Dropped  int64 // bytes that the agent could not store
}

// Error says how much is missing, and why.
func (e *MissingError) Error() string {
	var causes []string
	add := func(n int64, cause string) {
		switch {
		case n < 0:
			causes = append(causes, "a part is missing, because "+cause)
		case n > 0:
			causes = append(causes, fmt.Sprintf("%d bytes are missing, because %s", n, cause))
		}
	}
	add(e.Replaced, "the file was replaced before it was read; let the command write less, or increase --max-output of the agent")
	add(e.Dropped, "the agent could not write to its disk, which may have been full, or have lost power")
	return strings.Join(causes, "; ")
}

// Copy copies a task's stdout or stderr to w while the file grows. See Sandboxes for name. Close ended when the task has ended: then Copy
// copies the rest and returns. If ended is closed from the start, it copies what the task has written so far.
//
// Copy follows the file over rotations. It waits for a file that does not exist yet, and for an agent that restarts; after the end it
// waits no longer than the timeout. nil means that w has the whole output. Otherwise the error is a [*MissingError], an error of
// [AgentClient.ReadFile] or of w, or the cause of ctx.
func (c *AgentClient) Copy(ctx context.Context, w io.Writer, name string, ended <-chan struct{}) error {
	if err := checkURL(c.URL); err != nil {
		return err
	}
	from, poll := &outputReader{tail: tail{agent: c, name: name}}, shortestPoll
	var giveUp time.Time // set by the first failure after the end
	for {
		select {
		case <-ended:
			ended, from.ended = nil, true
		default:
		}
		began := time.Now()
		data, err := from.next(ctx)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err == nil:
			giveUp = time.Time{}
		case refusedForGood(err), untrusted(err), errors.Is(err, ErrMalformed), from.ended && errors.Is(err, ErrNoFile):
			return err
		case from.ended:
			if giveUp.IsZero() {
				giveUp = began.Add(c.timeout())
			}
			if !time.Now().Before(giveUp) && (c.KeepWaiting == nil || !c.KeepWaiting(err)) {
				return err
			}
		}
		if len(data) > 0 {
			if _, err := w.Write(data); err != nil {
				return err
			}
			poll = shortestPoll
		}
		if from.complete {
			return from.missing()
		}
		if len(data) > 0 {
			continue
		}
		if wait := retryAfter(err); wait > 0 {
			pause(ctx, wait)
			continue
		}
		select {
		case <-time.After(poll):
		case <-ended:
		case <-ctx.Done():
		}
		poll = min(2*poll, longestPoll)
	}
}

// outputReader reads a task's output, and counts what is missing.
type outputReader struct {
	tail     tail // its mark is the position in the stream, too
	plain    bool // the agent does not serve the file as a stream, so tail reads it
	streamed bool // the agent has done so, so a later 404 is from its proxy
	gaps     MissingError
	ended    bool  // the task has ended
	end      int64 // size of the stream at the first read after that
	complete bool
}

// next returns the next bytes, or nothing if the task has written no more yet.
func (r *outputReader) next(ctx context.Context) ([]byte, error) {
	if r.plain {
		data, err := r.tail.next(ctx)
		r.complete = r.ended && err == nil && len(data) == 0
		return data, err
	}
	at := &r.tail.at
	part, err := r.tail.agent.readOutput(ctx, r.tail.name, at.offset)
	r.streamed = r.streamed || err == nil || errors.Is(err, ErrNoFile)

	isOldAgent := !r.streamed && errors.As(err, new(unroutedError))
	if r.plain = isOldAgent || errors.Is(err, output.ErrNoRecord); r.plain {
		return r.next(ctx)
	}
	if err != nil {
		return nil, err
	}
	if part.Offset > at.offset {
		r.gaps.Replaced += part.Offset - at.offset
		*at = mark{offset: part.Offset}
	}
	*at, r.gaps.Dropped = at.after(part.Data), part.Dropped
	if r.ended && r.end == 0 {
		r.end = part.Size
	}
	r.complete = r.ended && (at.offset >= r.end || len(part.Data) == 0)
	return part.Data, nil
}

func (r *outputReader) missing() error {
	if r.tail.lost {
		r.gaps.Replaced = -1
	}
	if r.gaps == (MissingError{}) {
		return nil
	}
	return &r.gaps
}
