package cli

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
)

// ErrInterrupted is the cause of a context that an interrupt or SIGTERM has ended. A command's output so far is valid.
var ErrInterrupted = errors.New("interrupted")

// catch makes the next n interrupts end c.Ctx and c.AtOnce. A command that handles two has tasks to end, so it also handles a closed
// terminal and a closed pipe.
func (c *Call) catch(n int) (stop func()) {
	first, end := context.WithCancelCause(cmp.Or(c.Ctx, context.Background()))
	second, endAtOnce := context.WithCancelCause(cmp.Or(c.AtOnce, context.Background()))
	c.Ctx, c.AtOnce = first, second
	signals, over, release := make(chan os.Signal, 2), make(chan struct{}), func() {}
	if n > 0 {
		signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	}
	if n > 1 {
		release = KeepBrokenPipes()
		if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
			signal.Notify(signals, syscall.SIGHUP)
		}
	}
	go func() {
		defer signal.Stop(signals)
		for _, cancel := range []context.CancelCauseFunc{end, endAtOnce}[:n] {
			select {
			case <-signals:
				cancel(ErrInterrupted)
			case <-over:
				return
			}
		}
	}()
	return func() {
		close(over)
		release()
		end(nil)
		endAtOnce(nil)
	}
}

// KeepBrokenPipes makes a write fail if the reader has gone. Otherwise SIGPIPE would end the process before it has cleaned up. The signal
// is caught, not ignored, because child processes would inherit an ignored signal.
func KeepBrokenPipes() (stop func()) {
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGPIPE)
	return func() { signal.Stop(c) }
}
