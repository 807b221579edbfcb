package proffer

import (
	"context"
	"maps"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// A Call describes a job to the function of a [Func]; [CallOf] returns it. If the caller has a release without Call, or does
// not use [Func.Do], only Job and Worker are set.
type Call struct {
	// Job is the caller's Job.ID, or else a random id. It is the same in each attempt, so a function can recognize work that it has done.
	Job queue.JobID

	// Role is the team or tenant whose share the call uses.
	Role role.Name

	// Worker is the Name of the [Agent] that runs the function.
	Worker string

	// Attempt is 1 at first, and grows whenever the job is sent to a worker again. A restarted caller counts anew, so 1 does not prove
	// that the job has never run.
	Attempt int

	// Waited is the time from the call of Do until this attempt was sent, on the caller's clock. It includes all earlier attempts.
	Waited time.Duration

	// Headers has the caller's headers from [WithHeaders], or is nil.
	Headers map[string]string
}

// callKey is the key of a Call, or of a *msg.TaskInfo. Most functions never ask for their call, so only CallOf reads the task.
type callKey struct{}

// CallOf returns the current call, if ctx is the context of a [Func] function. For any other context it returns the zero Call. Each result has
// its own copy of the headers.
func CallOf(ctx context.Context) Call {
	switch found := ctx.Value(callKey{}).(type) {
	case Call:
		found.Headers = maps.Clone(found.Headers)
		return found

	case *msg.TaskInfo:
		start := taskmeta.StartOf(found)
		worker, _ := ctx.Value(taskmeta.WorkerKey{}).(string)
		return Call{
			Job:     queue.JobID(start.Job),
			Role:    start.Role,
			Worker:  worker,
			Attempt: start.Attempt,
			Waited:  start.Waited,
			Headers: taskmeta.Headers(found.Labels),
		}
	}
	return Call{}
}

// WithCall returns a context that carries call for [CallOf]. Use it to test a function without a cluster. [Func.Do] ignores it.
func WithCall(ctx context.Context, call Call) context.Context {
	call.Headers = maps.Clone(call.Headers)
	return context.WithValue(ctx, callKey{}, call)
}
