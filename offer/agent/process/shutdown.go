package process

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/task/builtin"
)

// Shutdown asks all tasks to end, and sends SIGTERM to executors that are programs. It starts no new tasks. It waits until the agent knows
// the ends, or until ctx ends; then Close kills the rest. Use it for an agent that restarts with its id. An agent's Stop ends the tasks,
// too, but the agent loses its id.
func (l *Launcher) Shutdown(ctx context.Context) {
	l.mu.Lock()
	l.ending = true
	all := slices.Collect(maps.Values(l.runs))
	for _, p := range l.programs {
		if !l.stays(p) {
			p.end.give()
		}
	}
	l.mu.Unlock()
	for _, x := range all {
		x.step((*builtin.Machine).Close)
	}
	for wait := time.Millisecond; l.running() && ctx.Err() == nil; wait = min(2*wait, 50*time.Millisecond) {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

func (l *Launcher) running() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.programs {
		if !l.stays(p) {
			return true
		}
	}
	return len(l.runs) > 0
}
