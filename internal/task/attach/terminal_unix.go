//go:build unix

package attach

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"
)

// openTerminal returns both ends of a new terminal. The command gets tty.
func openTerminal(s size) (control, tty *os.File, err error) {
	blocking, tty, err := pty.Open()
	if err != nil {
		return nil, nil, fmt.Errorf("its terminal: %w", err)
	}
	defer blocking.Close()
	// Only a file that does not block has deadlines, and can be closed during a read.
	fd, err := unix.FcntlInt(blocking.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, tty, fmt.Errorf("its terminal: %w", err)
	}
	_ = unix.SetNonblock(fd, true) // it fails only for a closed file
	setUTF8(fd)
	control = os.NewFile(uintptr(fd), "terminal")
	setSize(control, s)
	return control, tty, nil
}

func setSize(control *os.File, s size) {
	if raw, err := control.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // an error: the terminal is closed
			_ = unix.IoctlSetWinsize(int(fd), unix.TIOCSWINSZ, &unix.Winsize{Row: s.rows, Col: s.columns})
		})
	}
}

func notifyOfResize(c chan<- os.Signal) { signal.Notify(c, syscall.SIGWINCH) }

// beforeCrash calls f before a signal ends this program with a dump, until stop is called.
func beforeCrash(f func()) (stop func()) {
	c := make(chan os.Signal, 1)
	signal.Notify(c, syscall.SIGQUIT, syscall.SIGABRT)
	go func() {
		if s, ok := <-c; ok {
			f()
			signal.Stop(c)
			_ = syscall.Kill(os.Getpid(), s.(syscall.Signal))
		}
	}()
	return func() {
		signal.Stop(c)
		close(c)
	}
}
