//go:build unix

package reaper

import (
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"time"
)

// Process is a running command. Between this program and the command is a small parent process: see parent.go.
type Process struct {
	parent *exec.Cmd
	orders *os.File // closing it kills the command
	pid    int      // of the command's first process, which leads a group; 0: none was started
	told   *os.File
	hear   *gob.Decoder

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
	orderEnd  = 't' // SIGTERM
	orderKill = 'k' // SIGKILL
)

// report is a message of a parent. The first one says that the command runs, or why not. The second one says how it ended.
type report struct {
	Failure string
	PID     int
	Exit    Exit
}

// patience is the timeout for the start of a command.
const patience = time.Minute

// startParent starts a command's parent process, which reads orders and writes reports.
func startParent(j job, orders, reports, stdout, stderr *os.File) (*exec.Cmd, error) {
	self, err := Self()
	if err != nil {
		return nil, fmt.Errorf("start its parent process: %w", err)
	}
	theirs, jobs, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start its parent process: %w", err)
	}
	defer jobs.Close()
	defer theirs.Close()
	parent := &exec.Cmd{Path: self, Args: []string{parentName, j.Command.Name}, Dir: j.Command.Dir,
		ExtraFiles: []*os.File{orders, reports, theirs}, SysProcAttr: &syscall.SysProcAttr{Setsid: true}}
	if stdout != nil {
		parent.Stdout = stdout
	}
	if stderr != nil {
		parent.Stderr = stderr
	}
	if err := parent.Start(); err != nil {
		return nil, fmt.Errorf("start its parent process: %w", err)
	}
	theirs.Close()                     // otherwise this program would not notice an early end
	_ = gob.NewEncoder(jobs).Encode(j) // an error: the parent has ended, which the next read notices
	return parent, nil
}

// Self returns a path that starts this program again.
func Self() (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/self/exe", nil // works even if the file was replaced or removed
	}
	return os.Executable()
}

// Start starts a command. Its output goes to the files; nil discards it.
func Start(c Command, stdout, stderr *os.File) (*Process, error) {
	theirs, orders, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start its parent process: %w", err)
	}
	defer theirs.Close()
	told, reports, err := os.Pipe()
	if err != nil {
		orders.Close()
		return nil, fmt.Errorf("start its parent process: %w", err)
	}
	defer reports.Close()
	p := &Process{orders: orders, told: told, hear: gob.NewDecoder(told)}
	if p.parent, err = startParent(job{Command: c}, theirs, reports, stdout, stderr); err != nil {
		orders.Close()
		told.Close()
		return nil, err
	}
	reports.Close() // otherwise this program would not notice its end
	defer time.AfterFunc(patience, func() { _ = p.parent.Process.Kill() }).Stop()
	var r report
	if err := p.hear.Decode(&r); err != nil {
		r.Failure = "the parent process, which is this program started again, ended early: " + err.Error()
	}
	if r.Failure != "" {
		p.Wait()
		return nil, errors.New(r.Failure)
	}
	p.pid = r.PID
	return p, nil
}

// Signal sends SIGTERM, or with kill SIGKILL, to all processes of the command. It does nothing if the command has ended.
func (p *Process) Signal(kill bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		give(p.orders, kill)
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
	var r report
	if p.hear.Decode(&r) != nil { // somebody has killed the parent process
		if p.pid > 0 {
			_ = syscall.Kill(-p.pid, syscall.SIGKILL)
		}
		r.Exit = Exit{Status: -1}
	}
	p.mu.Lock()
	p.closed = true
	p.orders.Close()
	p.mu.Unlock()
	p.told.Close()
	_ = p.parent.Wait()
	return r.Exit
}
