//go:build unix

package reaper

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/proffer-go/proffer/internal/base/awake"
	"github.com/proffer-go/proffer/internal/task/cgroup"
)

// Process is a running command. Between this program and the command is a small parent process: see parent.go.
type Process struct {
	parent *parent
	orders *os.File // closing it kills the command
	pid    int      // of the command's first process, which leads a group

	survivors string // set by Wait
	used      Used   // the same

	mu     sync.Mutex // of orders
	closed bool
}

// job is the task of a parent process.
type job struct {
	Command Command
	Lasting *Lasting // nil: the command ends with the program that started it
}

// The orders to a parent. Each is one byte and must never change, because a program may be newer than the parents that it adopts.
const (
	orderEnd      = 't' // SIGTERM
	orderKill     = 'k' // SIGKILL
	orderHangUp   = 'h' // SIGHUP; never sent to an adopted parent
	orderEndInput = 'z' // close writerFile; never sent to an adopted parent
)

// report is a message of a parent. It begins with an empty one. For each job, the first one says that the command runs, or why not. The
// second one says how it ended.
type report struct {
	Failure   string
	NotFound  bool // the failure is ErrNotFound
	PID       int
	Exit      Exit
	Cut       Cut
	Excess    cgroup.Excess // only for a lasting command
	Used      Used
	Survivors string // see Process.Survivors
	Idle      bool   // no process of the command is left, and the sender waits for another job
}

// patience is the timeout for the start of a command.
const patience = time.Minute

// Self returns a path that starts this program again.
func Self() (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/self/exe", nil // works even if the file was replaced or removed
	}
	return os.Executable()
}

// Start starts a command. Its output goes to the files; nil discards it.
func Start(c Command, stdout, stderr *os.File) (*Process, error) {
	return StartWithInput(c, nil, nil, stdout, stderr)
}

// StartWithInput is like Start, but the command reads stdin. nil: its input is empty.
//
// writer may be the other end of stdin, from os.Pipe. The parent process holds it open until EndInput, so that the command sees no end of
// its input if this program crashes.
func StartWithInput(c Command, stdin, writer, stdout, stderr *os.File) (*Process, error) {
	theirs, orders, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start its parent process: %w", err)
	}
	defer theirs.Close()
	parent, err := assign(job{Command: c}, stdout, stderr, theirs, stdin, writer)
	if writer != nil { // sending has made it blocking, and then Close could not end a write
		_ = syscall.SetNonblock(int(writer.Fd()), true)
	}
	if err != nil {
		orders.Close()
		return nil, err
	}
	pid, err := parent.awaitStart()
	if err != nil {
		orders.Close()
		return nil, err
	}
	return &Process{parent: parent, orders: orders, pid: pid}, nil
}

// awaitStart waits for the first report. After an error the parent has ended.
func (p *parent) awaitStart() (pid int, err error) {
	r, err := p.hearSoon()
	if err != nil {
		p.close()
		return 0, fmt.Errorf("%w (%v)", ErrMayHaveRun, p.process.ProcessState)
	}
	if r.Failure != "" {
		p.close()
		return 0, failure(r)
	}
	return r.PID, nil
}

// failure is a report that says why a command has not started.
type failure report

func (f failure) Error() string     { return f.Failure }
func (f failure) Is(err error) bool { return f.NotFound && err == ErrNotFound }

// hearSoon waits for the next report. It kills a parent that sends none.
func (p *parent) hearSoon() (report, error) {
	defer awake.AfterFunc(patience, func() { _ = p.process.Process.Kill() })()
	return p.hear()
}

// Signal sends SIGTERM, or with kill SIGKILL, to all processes of the command. It does nothing if the command has ended.
func (p *Process) Signal(kill bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		give(p.orders, kill)
	}
}

// HangUp sends SIGHUP to all processes of the command. It does nothing if the command has ended.
func (p *Process) HangUp() { p.order(orderHangUp) }

// EndInput closes the parent's copy of the writer of StartWithInput.
func (p *Process) EndInput() { p.order(orderEndInput) }

func (p *Process) order(o byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		_, _ = p.orders.Write([]byte{o}) // an error: the command has just ended
	}
}

// give sends an order.
func give(orders *os.File, kill bool) {
	o := byte(orderEnd)
	if kill {
		o = orderKill
	}
	_, _ = orders.Write([]byte{o}) // an error: the command has just ended
}

// Wait waits until all processes of the command have ended, and returns how the first one ended. Call it once.
func (p *Process) Wait() Exit {
	r, err := p.parent.hear()
	if err != nil { // somebody has killed the parent process
		r = report{Exit: Exit{Status: -1}, Survivors: killGroup(p.pid)}
	}
	p.mu.Lock()
	p.closed = true
	p.orders.Close()
	p.mu.Unlock()
	p.parent.release(r)
	p.survivors, p.used = r.Survivors, r.Used
	return r.Exit
}
