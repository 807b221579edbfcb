package tcplink

import (
	"cmp"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// A faultLog writes at most one line in a minute, because each new connection may repeat a fault.
type faultLog struct {
	mu         sync.Mutex
	quietUntil time.Time
}

func (f *faultLog) warn(log *slog.Logger, text string, cause error) {
	if f.takeTurn() {
		short := fmt.Sprintf("%.1000v", cause) // it may quote a name that a stranger has asked for
		cmp.Or(log, slog.Default()).Warn(text, "cause", short)
	}
}

func (f *faultLog) takeTurn() bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	now := time.Now()
	if now.Before(f.quietUntil) {
		return false
	}

	f.quietUntil = now.Add(time.Minute)
	return true
}
