//go:build unix

package command

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// lastingCluster is a master and an agent, each a process, and a framework that checkpoints.
type lastingCluster struct {
	*scheduler
	dir   string
	args  []string // of the agent
	agent *server
	id    string
	url   string
}

func startLasting(t *testing.T) *lastingCluster {
	t.Helper()
	dir := t.TempDir()
	credentials := filepath.Join(dir, "credentials")
	require.NoError(t, os.WriteFile(credentials, []byte("ann a\n"), 0o600))
	_, words := startDaemon(t, "master", "--registry", filepath.Join(dir, "registry"), "--credentials", credentials)
	c := &lastingCluster{dir: dir, args: []string{"agent", "--master", words[1], "--work-dir", filepath.Join(dir, "agent"), "--credentials", credentials,
		"--resources", "cpus:4;mem:1024;disk:100"}}
	c.start(t)
	info := msg.FrameworkInfo{Name: "lasting", User: "nobody", Roles: []role.Name{"dev"}, Checkpoint: true, FailoverTimeout: time.Hour,
		Capabilities: msg.Capabilities{MultiRole: true, ReservationRefinement: true, PartitionAware: true, SharedResources: true}}
	stream, err := (&mesosv1.Client{URL: words[1], User: "ann", Password: "a"}).Subscribe(t.Context(), msg.Subscribe{Framework: info})
	require.NoError(t, err)
	t.Cleanup(func() { _ = stream.Close() })
	c.scheduler = &scheduler{stream: stream, states: map[msg.TaskID]msg.TaskStatus{}}
	return c
}

// start starts the agent, which is the same one as before.
func (c *lastingCluster) start(t *testing.T) {
	t.Helper()
	s, words := startDaemon(t, c.args...)
	t.Cleanup(func() { // if the test failed: its tasks would outlive it, too
		if s.Process.Signal(syscall.SIGTERM) == nil {
			_ = s.Wait()
		}
	})
	if c.id != "" {
		require.Equal(t, c.id, words[1])
	}
	c.agent, c.id, c.url = s, words[1], words[2]
}

// launch launches a command. An offer may have ended with the agent's last run, or be too small: then it takes another one.
func (c *lastingCluster) launch(t *testing.T, id msg.TaskID, line string) {
	t.Helper()
	for c.states[id].UUID.IsZero() {
		delete(c.states, id)
		c.scheduler.launch(t, map[msg.TaskID]string{id: line})
	}
}

// docs/failures.md §6: tasks of a framework that checkpoints outlive their agent, whether it is killed or ends for an upgrade. What ended
// meanwhile is told as it was. SIGTERM ends them all.
func TestTasksOutliveTheirAgent(t *testing.T) {
	long.Only(t, "restarts an agent several times")
	c := startLasting(t)
	file := func(name string) string { return filepath.Join(c.dir, name) }
	line := func(name string) string {
		return "echo $$ >" + file(name) + "; until test -e " + file(name+".end") + "; do sleep 0.02; done; exit 7"
	}
	for _, end := range []syscall.Signal{syscall.SIGKILL, syscall.SIGUSR2} {
		stays, ends := "stays"+end.String()[:3], "ends"+end.String()[:3]
		c.launch(t, msg.TaskID(stays), line(stays))
		c.launch(t, msg.TaskID(ends), line(ends))
		pids := []int{pidIn(t, file(stays)), pidIn(t, file(ends))}
		require.NoError(t, c.agent.Process.Signal(end))
		require.Equal(t, end == syscall.SIGKILL, c.agent.Wait() != nil, c.agent.errs.String())
		require.NoError(t, os.WriteFile(file(ends+".end"), nil, 0o600))
		require.Eventually(t, func() bool { return syscall.Kill(pids[1], 0) != nil }, time.Minute, time.Millisecond)
		c.start(t)
		require.NoError(t, syscall.Kill(pids[0], 0))
		c.until(t, func() bool { return c.states[msg.TaskID(ends)].State.Terminal() })
		require.Equal(t, msg.TaskFailed, c.states[msg.TaskID(ends)].State)
		require.Equal(t, "Command exited with status 7", c.states[msg.TaskID(ends)].Message)
		require.NoError(t, c.stream.Call(t.Context(), msg.Kill{Task: msg.TaskID(stays)}))
		c.until(t, func() bool { return c.states[msg.TaskID(stays)].State.Terminal() })
		require.Equal(t, msg.TaskKilled, c.states[msg.TaskID(stays)].State)
		requireGone(t, pids...)
	}
	c.launch(t, "last", line("last"))
	pid := pidIn(t, file("last"))
	c.agent.finish(t)
	requireGone(t, pid)
	left, err := os.ReadDir(filepath.Join(c.dir, "agent", "containers"))
	require.NoError(t, err)
	require.Empty(t, left)
}

// docs/failures.md §6: a time limit, a kill and a health check that were under way go on across a restart of the agent.
func TestOrdersOutliveTheAgent(t *testing.T) {
	long.Only(t, "restarts an agent, and waits for real timeouts")
	c := startLasting(t)
	file := func(name msg.TaskID) string { return filepath.Join(c.dir, string(name)) }
	unhealthy := msg.CheckInfo{Command: &msg.CommandInfo{Value: "test ! -e " + file("away"), Shell: true}, Delay: time.Millisecond, Interval: 50 * time.Millisecond}
	tasks := []msg.TaskInfo{
		{ID: "limited", MaxCompletion: 3 * time.Second},
		{ID: "killed", Kill: msg.KillPolicy{Grace: 5 * time.Second}},
		{ID: "checked", Kill: msg.KillPolicy{Grace: time.Millisecond}, HealthCheck: &msg.HealthCheckInfo{CheckInfo: unhealthy, Failures: 1, Grace: time.Millisecond}},
	}
	o := c.offer(t)
	for i := range tasks {
		k := &tasks[i]
		k.Name, k.Agent, k.Resources = string(k.ID), o.Agent, resource.MustParse("cpus:0.1;mem:32")
		k.Command = &msg.CommandInfo{Shell: true, Value: strings.ReplaceAll("trap 'echo $$ >FILE.asked' TERM; echo $$ >FILE; while :; do sleep 0.02; done", "FILE", file(k.ID))}
	}
	c.accept(t, o, msg.Launch(tasks...))
	pidIn(t, file("killed"))
	require.NoError(t, c.stream.Call(t.Context(), msg.Kill{Task: "killed"}))
	killed, limited, checked := pidIn(t, file("killed.asked")), pidIn(t, file("limited")), pidIn(t, file("checked"))
	require.NoError(t, c.agent.Process.Kill())
	_ = c.agent.Wait()
	require.NoError(t, os.WriteFile(file("away"), nil, 0o600))
	require.Eventually(t, func() bool { return syscall.Kill(limited, 0) != nil && syscall.Kill(checked, 0) != nil }, time.Minute, time.Millisecond)

	c.start(t)
	for _, k := range tasks {
		c.until(t, func() bool { return c.states[k.ID].State.Terminal() })
	}
	require.Equal(t, msg.ReasonMaxCompletionTimeReached, c.states["limited"].Reason)
	require.Equal(t, msg.TaskKilled, c.states["killed"].State)
	require.Equal(t, "Command terminated with signal Killed", c.states["killed"].Message)
	require.Equal(t, msg.TaskKilled, c.states["checked"].State)
	requireGone(t, killed)
}
