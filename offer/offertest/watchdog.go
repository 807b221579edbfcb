package offertest

import (
	"fmt"
	"sync"
	"time"
)

// A watchdog ends a test of Live that hangs after an offer has expired. Such a test waits for the task of that offer, and the cluster's
// timers keep the bubble's clock running, so synctest sees no deadlock.
//
// It fires only if the test then leaves the cluster alone for all of patience. It panics, because nothing else ends the test's goroutine.
type watchdog struct {
	mu       sync.Mutex
	timer    *time.Timer // nil: no offer has expired since the test's latest call
	isPaused bool
}

func (w *watchdog) noteExpiry() {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.timer != nil || w.isPaused {
		return
	}
	w.timer = time.AfterFunc(patience, func() {
		panic(fmt.Sprintf("offertest: the test hangs: it has not called the cluster for %v, and %s", patience, expiryAdvice))
	})
}

// pause is called when the test calls the cluster. resume ends the call.
func (w *watchdog) pause() (resume func()) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.timer != nil {
		w.timer.Stop()
	}
	wasPaused := w.isPaused
	w.timer, w.isPaused = nil, true

	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.isPaused = wasPaused
	}
}
