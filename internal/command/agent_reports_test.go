//go:build unix

package command

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// If a command cannot start, its status says so, the agent logs the cause, and proffer agents shows it until another command starts.
func TestTroubleOfAnAgentIsShown(t *testing.T) {
	t.Parallel()
	c := startLasting(t)
	end := func(id msg.TaskID, line string) (msg.TaskStatus, string) {
		c.launch(t, id, line)
		c.until(t, func() bool { return c.states[id].State.Terminal() })
		var out strings.Builder
		require.Zero(t, run([]string{"agents", "--master", c.args[2], "--credentials", filepath.Join(c.dir, "credentials")}, nil, &out, &out), out.String())
		return c.states[id], out.String()
	}
	s, agents := end("unstarted", "echo no such directory >&2; : >"+taskmeta.UnstartedFile+"; exit 2")
	require.True(t, taskmeta.FailedToStart(s))
	require.Regexp(t, "Trouble on .*: no such directory", agents)
	require.Eventually(t, func() bool { return strings.Contains(c.agent.errs.String(), "no such directory") }, time.Minute, time.Millisecond)
	s, agents = end("failed", "exit 2")
	require.False(t, taskmeta.FailedToStart(s))
	require.NotContains(t, agents, "Trouble")
}

// Readers of logs find the sandbox of an ended task in the agent's /state.
func TestStateOfAnAgentListsEndedExecutors(t *testing.T) {
	t.Parallel()
	c := startLasting(t)
	c.launch(t, "t", "exit 1")
	c.until(t, func() bool { return c.states["t"].State.Terminal() })
	type framework struct {
		Executors []struct {
			Directory string
			Tasks     []struct{ ID, State string } `json:"completed_tasks"`
		} `json:"completed_executors"`
	}
	var all []framework
	require.Eventually(t, func() bool {
		r, _ := http.NewRequest(http.MethodGet, c.url+"/state", nil)
		r.SetBasicAuth("ann", "a")
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		var state struct {
			Frameworks []framework
			Completed  []framework `json:"completed_frameworks"`
		}
		err = json.NewDecoder(answer.Body).Decode(&state)
		all = append(state.Frameworks, state.Completed...)
		return err == nil && len(all) == 1 && len(all[0].Executors) == 1
	}, time.Minute, 10*time.Millisecond)
	require.FileExists(t, filepath.Join(all[0].Executors[0].Directory, "stdout"))
	require.Equal(t, []struct{ ID, State string }{{"t", "TASK_FAILED"}}, all[0].Executors[0].Tasks)
}

// An agent that is stopped reports a task that it had to kill, because the task's grace period was longer than its own.
func TestStoppedAgentReportsStubbornTasks(t *testing.T) {
	long.Only(t, "waits for a real grace period")
	c := startLasting(t)
	o, file := c.offer(t), filepath.Join(c.dir, "pid")
	c.accept(t, o, msg.Launch(msg.TaskInfo{ID: "t", Name: "t", Agent: o.Agent, Resources: resource.MustParse("cpus:1;mem:32"),
		Kill: msg.KillPolicy{Grace: time.Hour}, Command: &msg.CommandInfo{Shell: true, Value: "trap '' TERM; echo $$ >" + file + "; sleep 100"}}))
	pidIn(t, file)
	c.until(t, func() bool { return c.states["t"].State == msg.TaskRunning })
	require.NoError(t, c.agent.Process.Signal(syscall.SIGTERM))
	c.until(t, func() bool { return c.states["t"].State != msg.TaskRunning })
	require.Contains(t, c.states["t"].Message, "the agent is shutting down")
	require.NoError(t, c.agent.Wait())
}

// docs/resources.md §6: a task gets its agent's numbering of devices, and cannot undo that the agent has none. A task with a check has a
// separate executor.
func TestTasksKeepTheDevicesOfTheirAgent(t *testing.T) {
	t.Setenv("CUDA_DEVICE_ORDER", "PCI_BUS_ID")
	t.Setenv("CUDA_VISIBLE_DEVICES", "")
	c := startLasting(t)
	command := &msg.CommandInfo{Shell: true, Value: `test "$CUDA_DEVICE_ORDER ${CUDA_VISIBLE_DEVICES-all}" = "PCI_BUS_ID "`,
		Env: []msg.EnvVar{{Name: "CUDA_VISIBLE_DEVICES", Value: "0"}}}
	o := c.offer(t)
	plain := msg.TaskInfo{ID: "plain", Name: "t", Agent: o.Agent, Resources: resource.MustParse("cpus:1;mem:32"), Command: command}
	checked := plain
	checked.ID, checked.Check = "checked", &msg.CheckInfo{Command: &msg.CommandInfo{Shell: true, Value: "true"}}
	c.accept(t, o, msg.Launch(plain, checked))
	for _, id := range []msg.TaskID{plain.ID, checked.ID} {
		c.until(t, func() bool { return c.states[id].State.Terminal() })
		require.Equal(t, msg.TaskFinished, c.states[id].State, id)
	}
}

// A script's proof that its command has not started also counts if the agent was restarted meanwhile.
func TestUnstartedScriptAcrossARestart(t *testing.T) {
	t.Parallel()
	c := startLasting(t)
	file := filepath.Join(c.dir, "pid")
	c.launch(t, "t", "echo $$ >"+file+"; until test -e "+file+".end; do sleep 0.02; done; : >"+taskmeta.UnstartedFile+"; exit 2")
	pidIn(t, file)
	require.NoError(t, c.agent.Process.Signal(syscall.SIGUSR2))
	require.NoError(t, c.agent.Wait())
	c.start(t)
	require.NoError(t, os.WriteFile(file+".end", nil, 0o600))
	c.until(t, func() bool { return c.states["t"].State.Terminal() })
	require.True(t, taskmeta.FailedToStart(c.states["t"]), "%+v", c.states["t"])
}

// A task that asks for grace at its time limit gets it, also if the agent was restarted before the limit.
func TestGraceAtTheLimitOutlivesTheAgent(t *testing.T) {
	long.Only(t, "restarts an agent, and waits for a real time limit")
	c := startLasting(t)
	o, file := c.offer(t), filepath.Join(c.dir, "pid")
	c.accept(t, o, msg.Launch(msg.TaskInfo{ID: "t", Name: "t", Agent: o.Agent, Resources: resource.MustParse("cpus:1;mem:32"),
		MaxCompletion: 2 * time.Second, Kill: msg.KillPolicy{Grace: time.Minute}, Labels: []resource.Label{{Key: taskmeta.GraceLabel}},
		Command: &msg.CommandInfo{Shell: true, Value: "trap 'sleep 3; exit 5' TERM; " + sleepAfter("echo $$ >"+file)}}))
	pidIn(t, file)
	require.NoError(t, c.agent.Process.Signal(syscall.SIGUSR2))
	require.NoError(t, c.agent.Wait())
	c.start(t)
	c.until(t, func() bool { return c.states["t"].State.Terminal() })
	require.Equal(t, msg.ReasonMaxCompletionTimeReached, c.states["t"].Reason)
	require.Contains(t, c.states["t"].Message, "exited with status 5")
}

// The agent is a process of its own here, so that it does not share the caller's umask.
func TestOnlyHereAppliesTheUmaskOfTheCaller(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	l := startArrayLab(t)
	l.addAgent()
	syscall.Umask(0o027)
	for flags, want := range map[string]string{"--here": "0027\n", "": "0022\n"} {
		_, out, told := l.run(flags, "sh", "-c", "umask")
		require.Equal(t, want, out, told)
	}
}
