//go:build unix

package mpi

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// stopSignal is the signal of SignalVariable. Its context ends when any member has got it.
type stopSignal struct {
	context.Context
	give   func()
	signal syscall.Signal // 0: the command has none
}

func catchStop() (s stopSignal) {
	s.Context, s.give = context.WithCancel(context.Background())
	if s.signal = unix.SignalNum("SIG" + os.Getenv(SignalVariable)); s.signal != 0 {
		s.Context, _ = signal.NotifyContext(s.Context, s.signal) // until the process ends
	}
	return s
}

// leaderPatience is how long a member that must end looks for member 0, which has probably ended.
const leaderPatience = 2 * time.Second

// stopCommand lets member 0 pass the signal on, and waits for its end. Until then the command may need this member's ranks.
func (l launch) stopCommand() {
	ctx, cancel := context.WithTimeout(context.Background(), leaderPatience)
	defer cancel()
	if s, err := l.call(ctx, 0, passSignal, ""); err == nil {
		_, _ = io.CopyN(io.Discard, s, 1)
		s.Close()
	}
}
