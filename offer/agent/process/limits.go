package process

import (
	"fmt"
	"slices"
	"sync"

	"github.com/proffer-go/proffer/internal/cgroup"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// Limits limits the cpus and mem of the containers of one agent (agent.Allowance). Each container has a control group of Linux. If a
// container exceeds its memory limit, it is killed, and its tasks fail with msg.ReasonContainerLimitationMemory.
type Limits struct {
	groups   *cgroup.Groups
	removing sync.WaitGroup

	mu     sync.Mutex
	failed map[msg.ContainerID]error // why Resize ended them
}

// OpenLimits returns the Limits of an agent. The name must be the same in all runs of the agent, and unique on this machine. If containers
// cannot be limited here, the error says why and what to change. The agent also works without Limits.
func OpenLimits(name string) (*Limits, error) {
	groups, err := cgroup.Open("/", name)
	if err != nil {
		return nil, fmt.Errorf("process: %w", err)
	}
	return newLimits(groups), nil
}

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

// blame changes a task's last status if its control group exceeded its memory limit. The kernel has then killed all processes of the
// container, but the executor cannot know why.
func blame(group string, s *msg.TaskStatus) {
	if group == "" || s.State != msg.TaskFailed && s.State != msg.TaskKilled {
		return
	}
	if mem := cgroup.MemExceeded(group); mem > 0 {
		s.State, s.Reason, s.Limitation = msg.TaskFailed, msg.ReasonContainerLimitationMemory, memLimit(mem)
		s.Message = fmt.Sprintf("Command used more memory than it may: %v MiB", mem)
	}
}

// end adds the cause to the exit of a container if its limits ended it, and removes its control group.
func (l *Limits) end(c msg.ContainerID, e host.Exit) host.Exit {
	if l == nil {
		return e
	}
	l.mu.Lock()
	failed := l.failed[c]
	delete(l.failed, c)
	l.mu.Unlock()
	if mem := l.groups.MemExceeded(string(c)); mem > 0 {
		limit := memLimit(mem)
		e.Reason, e.Message, e.Limitation = msg.ReasonContainerLimitationMemory, fmt.Sprintf("%v MiB", mem), &limit
	} else if failed != nil {
		e.Reason, e.Message = msg.ReasonContainerUpdateFailed, failed.Error()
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
