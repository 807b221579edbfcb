package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/proffer-go/proffer/internal/task/cgroup"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// program is an executor that runs as a process and subscribes at the agent's API. An insider counts as a program, too. A program may get
// orders before it has started.
type program struct {
	lasting bool  // it outlives this program
	end     order // SIGTERM
	kill    order // SIGKILL to all its descendants
	leave   order // stop watching it
	exited  func(host.Exit)
	excess  cgroup.Excess // set by run

	survivors string // set by run
}

// order is an order to a program. Its context ends when the order is given.
type order struct {
	context.Context
	give context.CancelFunc
}

func newOrder() order {
	ctx, cancel := context.WithCancel(context.Background())
	return order{ctx, cancel}
}

// stop ends a program by force.
func (p *program) stop() {
	p.kill.give()
	p.end.give()
}

// process is a running command.
type process interface {
	Signal(kill bool)
	Wait() (reaper.Exit, error)
	Leave()
	Survivors() string // after Wait
}

// notedExcess returns the limits that an ended command has hit, if its parent process has noted them.
func notedExcess(p process) (e cgroup.Excess) {
	if lasting, ok := p.(*reaper.LastingProcess); ok {
		e = lasting.Excess()
	}
	return e
}

// brief is a command that always ends with this program.
type brief struct{ *reaper.Process }

func (b brief) Wait() (reaper.Exit, error) { return b.Process.Wait(), nil }
func (brief) Leave()                       {}

// Fetch downloads or copies the files of an executor that is a program.
func (l *Launcher) Fetch(ctx context.Context, s agent.Start) error {
	c, _, err := l.programCommand(s)
	if err != nil {
		return err
	}
	if err := ownProgramVolumes(s, c); err != nil {
		return err
	}
	return l.fetch(ctx, c, s.Fetch())
}

// programCommand translates the command of an executor.
func (l *Launcher) programCommand(s agent.Start) (c reaper.Command, m image, err error) {
	if m, err = l.imageOf(s.Executor.Container); err != nil {
		return c, m, err
	}
	dir, err := sandboxOf(s)
	if err != nil {
		return c, m, err
	}
	env := []msg.EnvVar{{Name: "MESOS_DIRECTORY", Value: dir}}
	if l.opts.ExecutorEnv != nil {
		env = append(env, l.opts.ExecutorEnv(s)...)
	}
	c, err = l.command(s, string(s.Executor.ID), dir, m.complete(*s.Executor.Command), env)
	c.DirFirst = true // as in Mesos, so that a fetched program is found
	return c, m, err
}

func (l *Launcher) startProgram(s agent.Start, exited func(host.Exit)) error {
	c, m, err := l.programCommand(s)
	if err != nil {
		return err
	}
	if len(s.Fetch()) == 0 { // else Fetch has done it: the sandbox may now have links from archives
		if err := ownProgramVolumes(s, c); err != nil {
			return err
		}
	}
	if err := l.inImage(&c, m, s.Executor.Command.Env, s.Allowance.Resources.Add(s.Executor.Resources)); err != nil {
		return err
	}
	if m.name != "" {
		tell := exited
		exited = func(e host.Exit) { removeImageDir(c.Dir); tell(e) }
	}
	if !l.lasts(s) {
		return l.watch(s.Container, false, exited, func(ctx context.Context) (process, error) {
			p, err := l.begin(ctx, c)
			return brief{p}, err
		})
	}
	return l.watch(s.Container, true, exited, func(ctx context.Context) (p process, err error) {
		err = l.withOutput(ctx, c, func(c reaper.Command, stdout, stderr *os.File) error {
			p, err = l.lasting.start(s, c, stdout, stderr)
			return err
		})
		return p, err
	})
}

// watch starts a program, or finds a running one, and watches it until it ends.
func (l *Launcher) watch(c msg.ContainerID, lasting bool, exited func(host.Exit), start func(context.Context) (process, error)) error {
	p := &program{lasting: lasting, end: newOrder(), kill: newOrder(), leave: newOrder(), exited: exited}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ending && !l.stays(p) {
		return fmt.Errorf("%w: the agent is shutting down", ErrCommand)
	}
	l.programs[c] = p
	l.live.Go(func() {
		e, err := p.run(start)
		if err == nil {
			e = l.opts.Limits.end(c, e, p.excess)
			e.Survivors = p.survivors
		}
		if lasting && e.Status > 0 {
			e.Message += l.lasting.complaint(c)
		}
		l.mu.Lock()
		tell := p.exited
		l.mu.Unlock()
		if err == nil {
			tell(e)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.programs, c)
		if lasting && err == nil {
			l.over[c] = true
			l.cleanLater(c)
		}
	})
	return nil
}

// run runs a program until it ends, and returns how it ended. After a leave order the error is reaper.ErrLeft.
func (p *program) run(start func(context.Context) (process, error)) (host.Exit, error) {
	x, err := start(p.end)
	if err != nil && p.end.Err() != nil {
		return host.Exit{Status: -1}, nil
	}
	if err != nil {
		return host.Exit{Status: -1, Reason: msg.ReasonContainerLaunchFailed, Message: err.Error()}, nil
	}
	defer context.AfterFunc(p.end, func() { x.Signal(p.kill.Err() != nil) })()
	defer context.AfterFunc(p.kill, func() { x.Signal(true) })()
	defer context.AfterFunc(p.leave, x.Leave)()
	e, err := x.Wait()
	p.excess, p.survivors = notedExcess(x), x.Survivors()
	switch {
	case errors.Is(err, reaper.ErrLeft):
		return host.Exit{}, err
	case err != nil:
		return host.Exit{Status: -1, Reason: msg.ReasonContainerLaunchFailed, Message: fmt.Sprintf("%v: %v", ErrCommand, err)}, nil
	case e.Signal != "":
		return host.Exit{Status: signalNumber(e.Signal), Message: "it was ended by signal " + e.Signal}, nil
	case e.Status < 0:
		return host.Exit{Status: -1}, nil
	}
	return host.Exit{Status: e.Status << 8, Message: fmt.Sprintf("it exited with status %d", e.Status)}, nil // in the format of wait(2)
}

// signalNumber returns the number of a signal, or -1 if the name is unknown.
func signalNumber(name string) int {
	for n := range 64 {
		if strings.EqualFold(syscall.Signal(n).String(), name) {
			return n
		}
	}
	return -1
}
