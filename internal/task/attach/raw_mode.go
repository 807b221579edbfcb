package attach

import (
	"errors"
	"os"
	"sync"

	"golang.org/x/term"
)

// rawMode switches the user's terminal to raw mode and back, once. A signal can end the program at any moment, so end may be called
// before or during begin.
type rawMode struct {
	mu      sync.Mutex
	restore func() // nil: the terminal is not in raw mode
	ended   bool
}

// begin fails after end, because no later call would restore the terminal.
func (r *rawMode) begin(terminal *os.File) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return errors.New("the program is ending")
	}

	former, err := term.MakeRaw(int(terminal.Fd()))
	if err != nil {
		return err
	}

	r.restore = func() { _ = term.Restore(int(terminal.Fd()), former) } // an error: the terminal is gone
	return nil
}

func (r *rawMode) end() {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.restore != nil {
		r.restore()
	}
	r.restore, r.ended = nil, true
}

func (r *rawMode) isActive() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.restore != nil
}
