package process

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/proffer-go/proffer/internal/task/attach"
	"github.com/proffer-go/proffer/internal/task/builtin"
	"github.com/proffer-go/proffer/internal/task/cgroup"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
)

// ErrCommand means that a command cannot run. The rest of the error says why.
var ErrCommand = builtin.ErrCommand

// Options configures a [Launcher]. The zero value is valid.
type Options struct {
	// Env is added to the environment of every command. It overrides the variables that the package documentation names, such as PATH. The
	// task's variables override Env.
	Env []msg.EnvVar
	// FixedEnv is like Env, but it overrides the task's variables, too.
	FixedEnv []msg.EnvVar
	// MaxFetch limits the size of all files of a command's URIs, including unpacked files, in bytes. 0: 4 GiB.
	MaxFetch int64
	// SwitchUser runs commands without a user as their framework's user, like --switch_user of Mesos. It has no
	// effect if this program does not run as root.
	SwitchUser bool
	// MinUID makes SwitchUser refuse commands, checks and executors whose user has a lower id. 0: it refuses none.
	MinUID int
	// MaxOutput limits the size of each of a command's files stdout and stderr, in bytes. A full file is renamed to stdout.1 or stderr.1,
	// which replaces the previous one. 0: no limit.
	MaxOutput int64
	// Executors are the frameworks' own executors that run as functions of this program.
	Executors host.Executors
	// ExecutorEnv returns the environment variables that tell all other executors of frameworks how to reach the agent. These executors run
	// as processes. mesosv1.ExecutorAPI has such a function. nil: such executors are refused.
	ExecutorEnv func(agent.Start) []msg.EnvVar
	// Limits limits the cpus, mem and processes of containers, but not those of functions of this program. nil: a command can use more than its task's
	// resources.
	Limits *Limits
	// Apptainer is the absolute path of Apptainer, followed by flags for its commands exec and run, such as --unsquash. It runs the commands
	// that have an image. nil: such commands are refused.
	Apptainer []string
}

// Launcher runs the commands of one agent's tasks as processes of this host. Use [host.WithLauncher].
type Launcher struct {
	opts        Options
	network     transport.Transport
	sessions    []host.Option
	builtin     *host.FunctionLauncher // executors of command tasks and of task groups
	functions   *host.FunctionLauncher // Options.Executors
	lasting     *Lasting               // nil: all executors end with this program
	attachments attach.Server
	live        sync.WaitGroup
	closing     sync.Mutex // one Close at a time: a second one must not wait for live while the first adds to it

	mu       sync.Mutex
	runs     map[msg.ContainerID]*executor // starting or running
	programs map[msg.ContainerID]*program  // the same
	over     map[msg.ContainerID]bool      // lasting programs that have ended, but whose files still exist
	spare    []msg.ContainerID             // those whose directories others may get, the oldest first
	ending   bool                          // Shutdown was called
	leaving  bool                          // Leave was called
	agent    msg.Node                      // of SetAgent; "": unknown
	notes    string                        // the directory of TrackIn; "": none
}

var (
	_ host.Fetcher = (*Launcher)(nil)
	_ host.Resizer = (*Launcher)(nil)
)

// New returns a launcher for an agent on tr. The options apply to the executors' sessions; only Observe, ObserveWhile, AfterStep, Inbound
// and Recording have an effect. An agent's Run closes its launcher. If you do not call Run, close the launcher yourself.
func New(tr transport.Transport, o Options, opts ...host.Option) *Launcher {
	o.Limits.keep(nil)
	return newLauncher(tr, o, opts...)
}

func newLauncher(tr transport.Transport, o Options, opts ...host.Option) *Launcher {
	o.SwitchUser = o.SwitchUser && os.Geteuid() == 0
	l := &Launcher{opts: o, network: tr, sessions: opts, functions: host.NewFunctionLauncher(tr, o.Executors, opts...), runs: map[msg.ContainerID]*executor{},
		programs: map[msg.ContainerID]*program{}, over: map[msg.ContainerID]bool{}}
	l.builtin = host.NewFunctionLauncher(tr, host.Executors{"": l.executor}, opts...)
	return l
}

// Start starts the executor of a command task or of task groups, a function of Options.Executors, or a program.
func (l *Launcher) Start(s agent.Start, exited func(host.Exit)) error {
	start := l.startBuiltin
	if !s.Command && s.Executor.Type != msg.ExecutorDefault {
		err := l.functions.Start(s, exited)
		switch {
		case !errors.Is(err, host.ErrNoExecutor):
			return err
		case s.Executor.Command == nil:
			return builtin.NoProgram(s.Executor.ID, err)
		case l.opts.ExecutorEnv == nil:
			return fmt.Errorf("%w: executor %q is a program, and this agent serves no API for programs; launch tasks with a command, "+
				"or a task group with the default executor: %w", ErrCommand, s.Executor.ID, err)
		}
		start = l.startProgram
	}
	err := l.opts.Limits.add(s)
	if err == nil {
		err = start(s, exited)
	}
	if err != nil {
		l.opts.Limits.end(s.Container, host.Exit{}, cgroup.Excess{})
	}
	return err
}

// startBuiltin starts the executor of a command task or of task groups.
func (l *Launcher) startBuiltin(s agent.Start, exited func(host.Exit)) error {
	if l.lasts(s) {
		return l.startLasting(s, exited)
	}
	dir, err := sandboxOf(s)
	if err != nil {
		return err
	}
	x := newExecutor(l, s, dir)
	x.group, x.env = l.opts.Limits.group(s.Container), l.taskEnv(s)
	l.mu.Lock()
	ending := l.ending
	if !ending {
		l.runs[s.Container] = x
	}
	l.mu.Unlock()
	if ending {
		return fmt.Errorf("%w: the agent is shutting down", ErrCommand)
	}
	err = l.builtin.Start(s, func(e host.Exit) {
		l.live.Go(func() { // the commands end with the executor, whatever the cause
			x.kill()
			e.Survivors = x.allSurvivors()
			exited(l.opts.Limits.end(s.Container, e, cgroup.Excess{}))
			l.forget(s.Container)
		})
	})
	if err != nil {
		l.forget(s.Container)
	}
	return err
}

// sandboxOf returns the absolute path of an executor's sandbox. It returns ErrCommand if the directory does not exist.
func sandboxOf(s agent.Start) (string, error) {
	dir, err := filepath.Abs(filepath.FromSlash(s.Directory))
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrCommand, err)
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return "", fmt.Errorf("%w: its sandbox %q does not exist; give the agent a WorkDir", ErrCommand, dir)
	}
	return dir, nil
}

// executor returns the executor that Start has created.
func (l *Launcher) executor(s host.StartInfo) framework.Executor {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.runs[s.Container]
}

func (l *Launcher) forget(c msg.ContainerID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.runs, c)
}

// Stop ends an executor and all its processes at once.
func (l *Launcher) Stop(c msg.ContainerID) {
	l.builtin.Stop(c)
	l.functions.Stop(c)
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := l.programs[c]; p != nil {
		p.stop()
	}
}

// Close ends all executors and their processes at once, and waits for them.
func (l *Launcher) Close() error {
	l.closing.Lock()
	defer l.closing.Unlock()
	err := errors.Join(l.builtin.Close(), l.functions.Close())
	l.mu.Lock()
	for _, p := range l.programs {
		if l.stays(p) {
			p.leave.give()
		} else {
			p.stop()
		}
	}
	l.mu.Unlock()
	l.live.Wait()
	l.attachments.Close()
	reaper.EndIdle()
	l.mu.Lock()
	over := slices.Collect(maps.Keys(l.over))
	l.mu.Unlock()
	l.clean(over...)
	return err
}
