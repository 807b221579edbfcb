package process

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/proffer-go/proffer/internal/task/cgroup"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// Limits limits the cpus, mem and processes of the containers of one agent ([agent.Allowance]). Each container has a control group of
// Linux. If a container exceeds its memory limit, it is killed, and its tasks fail with [msg.ReasonContainerLimitationMemory].
type Limits struct {
	groups   *cgroup.Groups
	removing sync.WaitGroup

	mu     sync.Mutex
	failed map[msg.ContainerID]error // why Resize ended them
}

// LimitOptions configures [Limits]. The zero value is valid.
type LimitOptions struct {
	// Scope keeps the containers in a scope of systemd, beside this program's service. Then their limits hold while the service restarts, and
	// stopping the service ends them even if this program is not running. The service's limits for memory, processors and processes apply
	// to all containers together.
	Scope bool
	// NoLimits sets no limit for a container. It is useful with Scope.
	NoLimits bool
	// Processes is the most processes and threads of a container. 0: a quarter of the machine's; below 0: no limit. In a service of systemd
	// it needs Scope.
	Processes int64
}

// Open returns the Limits of an agent. The name must be the same in all runs of the agent, and unique on this machine. If containers
// cannot be limited here, the error says why and what to change. The agent also works without Limits.
func (o LimitOptions) Open(name string) (*Limits, error) {
	groups, err := cgroup.Open("/", name, cgroup.Options(o))
	if err != nil {
		return nil, fmt.Errorf("process: %w", err)
	}
	return newLimits(groups), nil
}

// LimitsProcesses reports whether [LimitOptions.Processes] has an effect on this host.
func (l *Limits) LimitsProcesses() bool { return l.groups.LimitsProcesses() }

func newLimits(groups *cgroup.Groups) *Limits {
	return &Limits{groups: groups, failed: map[msg.ContainerID]error{}}
}

// Close releases l. Close its Launcher first.
func (l *Limits) Close() error {
	l.removing.Wait()
	return l.groups.Close()
}

// The other methods do nothing if l is nil.

// add limits a container that is about to start.
func (l *Limits) add(s agent.Start) error {
	if l == nil {
		return nil
	}
	if err := l.groups.Add(string(s.Container), limitsOf(s.Allowance)); err != nil {
		return fmt.Errorf("%w: its resource limits cannot be set: %w", ErrCommand, err)
	}
	return nil
}

// limitsOf translates an allowance. The use of processors is limited only if a task states a limit. Other tasks can use idle processors,
// and get their share when all are busy. Memory cannot be shared in this way, so it always has a limit.
func limitsOf(a agent.Allowance) cgroup.Limits {
	most := func(name string, otherwise resource.Scalar) resource.Scalar {
		if slices.Contains(a.Unlimited, name) {
			return -1
		}
		if limit, ok := a.Limits.Get(name); ok {
			return limit
		}
		return otherwise
	}
	return cgroup.Limits{Share: a.Resources.Quantity("cpus"), CPUs: most("cpus", -1), Mem: most("mem", a.Resources.Quantity("mem"))}
}

// group returns the control group in which the processes of a container start.
func (l *Limits) group(c msg.ContainerID) string {
	if l == nil {
		return ""
	}
	return l.groups.Dir(string(c))
}

// commandExtraMem is the part of a command task's limit that the agent adds to the task's own (agent.Start.Command).
const commandExtraMem = 32

// blame adds the limits that its container has hit to a task's last status. At a memory limit the kernel has killed all processes of the
// container, but the executor cannot know why. command says whether it is a command task.
func blame(e cgroup.Excess, command bool, s *msg.TaskStatus) {
	if e.OutOfMemory && (s.State == msg.TaskFailed || s.State == msg.TaskKilled) {
		s.State, s.Reason = msg.TaskFailed, msg.ReasonContainerLimitationMemory
		s.Message = "Command was killed: " + outOfMemory(e)
		if e.Mem > 0 {
			s.Limitation, s.Message = memLimit(e.Mem), "Command used more memory than it may: "+outOfMemory(e)
		}
		if own := e.Mem - resource.Whole(commandExtraMem); command && own >= 0 {
			s.Message += fmt.Sprintf(" (its own %v MiB, and %d MiB that every command gets)", own, commandExtraMem)
		}
	}
	if e.Processes > 0 {
		s.Message += "; " + tooManyProcesses(e)
		if s.State == msg.TaskFailed && s.Reason == "" {
			s.Reason = msg.ReasonContainerLimitation
		}
	}
}

func outOfMemory(e cgroup.Excess) string {
	switch {
	case e.Mem > 0:
		return fmt.Sprintf("%v MiB", e.Mem)
	case e.SharedMem > 0:
		return fmt.Sprintf("the tasks of its agent together reached a memory limit of %v MiB", e.SharedMem)
	}
	return "its machine ran out of memory"
}

func tooManyProcesses(e cgroup.Excess) string {
	return fmt.Sprintf("it hit its agent's limit of %d processes and threads for a task", e.Processes)
}

// end adds the cause to the exit of a container if its limits ended it, and removes its control group. noted is what its
// parent process has seen.
func (l *Limits) end(c msg.ContainerID, e host.Exit, noted cgroup.Excess) host.Exit {
	if l == nil {
		return e
	}
	l.mu.Lock()
	failed := l.failed[c]
	delete(l.failed, c)
	l.mu.Unlock()
	switch excess := cmp.Or(noted, cgroup.ExcessOf(l.group(c))); {
	case excess.OutOfMemory:
		e.Reason, e.Message = msg.ReasonContainerLimitationMemory, outOfMemory(excess)
		if excess.Mem > 0 {
			e.Limitation = new(memLimit(excess.Mem))
		}
	case failed != nil:
		e.Reason, e.Message = msg.ReasonContainerUpdateFailed, failed.Error()
	case excess.Processes > 0 && e.Status != 0 && e.Reason == "":
		e.Reason, e.Message = msg.ReasonContainerLimitation, tooManyProcesses(excess)
	}
	_ = l.groups.Remove(string(c)) // an error: the next run of the agent tries again
	return e
}

func memLimit(mem resource.Scalar) resource.Quantities {
	q, _ := resource.NewQuantities(resource.Quantity{Name: "mem", Amount: mem}) // no error: it is positive
	return q
}

// keep removes the control groups of earlier runs of the agent, except those of the given containers.
func (l *Limits) keep(containers []msg.ContainerID) {
	if l == nil {
		return
	}
	for _, name := range l.groups.Containers() {
		if !slices.Contains(containers, msg.ContainerID(name)) {
			l.removing.Go(func() { _ = l.groups.Remove(name) }) // it may wait for processes to end
		}
	}
}

// Resize changes the limits of a container (host.Resizer).
func (l *Launcher) Resize(c msg.ContainerID, a agent.Allowance) {
	limits := l.opts.Limits
	if limits == nil {
		return
	}
	if err := limits.groups.Set(string(c), limitsOf(a)); err != nil {
		limits.mu.Lock()
		limits.failed[c] = err
		limits.mu.Unlock()
		l.Stop(c)
	}
}
