package sandbox

import (
	"context"
	"log/slog"
)

type logKey struct{}

// WithLog makes the agents that are opened with the result warn of their volumes and sandboxes in log. A daemon needs that, because it
// logs everything else with an observer, and so its nodes are quiet.
func WithLog(ctx context.Context, log *slog.Logger) context.Context {
	return context.WithValue(ctx, logKey{}, log)
}

// Log returns the log of WithLog, or nil.
func Log(ctx context.Context) *slog.Logger {
	log, _ := ctx.Value(logKey{}).(*slog.Logger)
	return log
}
