package host

import (
	"log/slog"
	"time"
)

const (
	longWait            = 5 * time.Second
	waitWarningInterval = time.Minute
)

// waitLog warns when calls wait long in the queue of a live master, behind one long step or many short ones. Other nodes have a nil one.
type waitLog struct {
	log        *slog.Logger
	start      time.Time
	quietUntil time.Duration // after start
}

// stamp returns the time for item.queued. Any goroutine may call it.
func (w *waitLog) stamp() time.Duration {
	if w == nil {
		return 0
	}
	return time.Since(w.start)
}

// noteTurn is called when the turn of x has come.
func (w *waitLog) noteTurn(x item) {
	if w == nil {
		return
	}

	now := w.stamp()
	waited := now - x.queued
	if waited < longWait || now < w.quietUntil {
		return
	}

	w.quietUntil = now + waitWarningInterval
	w.log.Warn("calls wait long for the master; check its CPU, and the numbers of agents and frameworks", "waited", waited.Round(time.Second))
}
