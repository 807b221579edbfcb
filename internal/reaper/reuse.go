//go:build unix

package reaper

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"
)

// reuseVariable is in the environment of a process that has a line to its parent: see Lasting.Reuse.
const reuseVariable = "PROFFER_REUSE"

var (
	toParent *line // nil: this process cannot be reused
	// spoiled means that this process must not be reused: a command may have left processes, or it may be in a command's control group.
	spoiled atomic.Bool
)

func init() {
	if os.Getenv(reuseVariable) != "" {
		_ = os.Unsetenv(reuseVariable)
		toParent = openLine(lineFD)
	}
}

// Next is for a program that was started with Lasting.Reuse. The program calls it instead of exiting with status 0, after all its own
// commands have ended. If Next returns true, the process has the environment, the directory and the output files of another command, and
// the program begins again. Otherwise the program must exit.
func Next(ctx context.Context) bool {
	if toParent != nil && !spoiled.Load() && ctx.Err() == nil && becomeNext(ctx) == nil {
		return true
	}
	EndIdle()
	return false
}

func becomeNext(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { toParent.socket.Close() })()
	_ = os.Chdir("/")
	toParent.tell(report{Idle: true})
	j, files, err := toParent.receive()
	if err != nil {
		return err
	}
	os.Clearenv()
	for _, v := range j.Command.Env {
		name, value, _ := strings.Cut(v, "=")
		_ = os.Setenv(name, value) // an error: it has no name
	}
	for i, f := range files {
		err = errors.Join(err, unix.Dup2(int(f.Fd()), 1+i), f.Close())
	}
	return errors.Join(err, os.Chdir(j.Command.Dir))
}

// kept is the process that a parent keeps for commands with Lasting.Reuse.
type kept struct {
	*line // nil: there is none
	pid   int
}

// start gives a command to the process. If there is none, it starts one.
func (k *kept) start(c Command, stdout, stderr *os.File) (pid int, err error) {
	if k.line != nil {
		if k.send(job{Command: c}, stdout, stderr) == nil {
			return k.pid, nil
		}
		k.end() // somebody has killed it
	}
	l, theirs, err := newLine()
	if err != nil {
		return 0, err
	}
	defer theirs.Close()
	c.Env = append(c.Env, reuseVariable+"=1")
	if pid, err = c.start(stdout, stderr, theirs); err == nil {
		k.line, k.pid = l, pid
	}
	return pid, err
}

// idle waits until the process calls Next, or ends. It reports whether the process has called Next.
func (k *kept) idle() bool {
	if k.line == nil {
		return false
	}
	r, _ := k.hear()
	return r.Idle
}

// drop tells the process that no more commands follow.
func (k *kept) drop() {
	if k.line != nil {
		k.socket.Close()
		k.line = nil
	}
}

// end ends the process while it has no command, and waits for it and its idle parent processes.
func (k *kept) end() {
	if k.line == nil {
		return
	}
	for _, p := range append(descendants(), relative{pid: k.pid}) {
		_ = syscall.Kill(p.pid, syscall.SIGKILL)
	}
	k.drop()
	for {
		if _, err := syscall.Wait4(-1, nil, 0, nil); err != nil && !errors.Is(err, syscall.EINTR) {
			return
		}
	}
}
