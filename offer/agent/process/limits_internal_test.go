package process

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/cgroup"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// A container can use idle processors, unless a task has a limit. Its memory ends with the request, or with the tasks' limits.
func TestLimitsOf(t *testing.T) {
	a := agent.Allowance{Resources: resource.MustParse("cpus:1.5;mem:96;disk:10")}
	require.Equal(t, cgroup.Limits{Share: 1500, CPUs: -1, Mem: 96_000}, limitsOf(a))
	var err error
	a.Limits, err = resource.ParseLimits("cpus:2;mem:200")
	require.NoError(t, err)
	require.Equal(t, cgroup.Limits{Share: 1500, CPUs: 2000, Mem: 200_000}, limitsOf(a))
	a.Unlimited = []string{"cpus", "mem"}
	require.Equal(t, cgroup.Limits{Share: 1500, CPUs: -1, Mem: -1}, limitsOf(a))
}

// fakeLimits are Limits on a directory that looks like a kernel's.
func fakeLimits(t *testing.T) *Limits {
	t.Helper()
	dir := t.TempDir()
	for file, text := range map[string]string{"proc/self/cgroup": "0::/\n", "proc/self/mountinfo": "1 2 3 / /groups rw - cgroup2 c rw\n",
		"groups/cgroup.controllers": "cpu memory\n"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644))
	}
	groups, err := cgroup.Open(dir, "test", cgroup.Options{})
	require.NoError(t, err)
	return newLimits(groups)
}

// What is known of a container's end is told, and its group is removed.
func TestEndOfLimitedContainer(t *testing.T) {
	l := &Launcher{opts: Options{Limits: fakeLimits(t)}}
	limits := l.opts.Limits
	for _, c := range []msg.ContainerID{"fine", "large"} {
		require.NoError(t, limits.add(agent.Start{Container: c, Allowance: agent.Allowance{Resources: resource.MustParse("cpus:1;mem:64")}}))
	}
	killed := host.Exit{Status: 9, Message: "it was ended by signal Killed"}
	require.Equal(t, killed, limits.end("fine", killed, cgroup.Excess{}))

	require.NoError(t, os.WriteFile(limits.group("large")+"/memory.events", []byte("oom 1\noom_kill 1\n"), 0o644))
	mem, err := resource.ParseQuantities("mem:64")
	require.NoError(t, err)
	require.Equal(t, host.Exit{Status: 9, Reason: msg.ReasonContainerLimitationMemory, Message: "64 MiB", Limitation: &mem}, limits.end("large", killed, cgroup.Excess{}))

	require.NoDirExists(t, limits.group("large"))
	require.NoError(t, limits.Close())
}

// The last status of a command names the limit that its container has hit.
func TestBlame(t *testing.T) {
	for excess, want := range map[cgroup.Excess]string{
		{}:                                      " : exited",
		{OutOfMemory: true, Mem: 96_000}:        "CONTAINER_LIMITATION_MEMORY mem:96: Command used more memory than it may: 96 MiB (its own 64 MiB, and 32 MiB that every command gets)",
		{OutOfMemory: true, SharedMem: 300_000}: "CONTAINER_LIMITATION_MEMORY : Command was killed: the tasks of its agent together reached a memory limit of 300 MiB",
		{OutOfMemory: true}:                     "CONTAINER_LIMITATION_MEMORY : Command was killed: its machine ran out of memory",
		{Processes: 50}:                         "CONTAINER_LIMITATION : exited; it hit its agent's limit of 50 processes and threads for a task",
	} {
		s := msg.TaskStatus{State: msg.TaskFailed, Message: "exited"}
		blame(excess, true, &s)
		require.Equal(t, want, strings.Replace(fmt.Sprintf("%s %v: %s", s.Reason, s.Limitation, s.Message), "{}", "", 1))
	}
}

// The separate executor of a command task is outside the container's group, so it must start the command in that group.
func TestSeparateExecutorLimitsItsCommand(t *testing.T) {
	t.Setenv(settingsVariable, `{"Command": true, "Group": "/groups/container"}`)
	e, err := NewExecutor()
	require.NoError(t, err)
	command := msg.CommandInfo{Value: "true"}
	c, err := e.command(&task{info: msg.TaskInfo{ID: "t", Command: &command}}, command)
	require.NoError(t, err)
	require.Equal(t, "/groups/container", c.Group)
}
