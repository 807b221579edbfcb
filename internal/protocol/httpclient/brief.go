package httpclient

import "context"

type briefKey struct{}

// Brief returns a context for a read of the master's state that needs no status of a task if that only repeats the task's state. These
// statuses are half of the answer. A master may send them anyway.
func Brief(ctx context.Context) context.Context { return context.WithValue(ctx, briefKey{}, true) }

// IsBrief reports whether ctx comes from [Brief].
func IsBrief(ctx context.Context) bool { return ctx.Value(briefKey{}) != nil }
