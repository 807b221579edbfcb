package command

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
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

// killWithCommands kills the agent, its commands and their parents. None of them can record the end of another.
func (c *lastingCluster) killWithCommands(t *testing.T, commands []int) {
	var parents []int
	for _, pid := range commands {
		for pid = parentOf(t, pid); pid != c.agent.Process.Pid; pid = parentOf(t, pid) { // a separate executor is among them
			require.Greater(t, pid, 1)
			require.NotEqual(t, os.Getpid(), pid)
			parents = append(parents, pid)
		}
	}

	require.NoError(t, c.agent.Process.Kill())
	_ = c.agent.Wait()

	slices.Reverse(parents) // each before its children
	for _, pid := range append(parents, commands...) {
		_ = syscall.Kill(pid, syscall.SIGKILL) // a command may have died with its parent
		awaitEnd(t, pid)
	}
}

// predateProcess1 makes the records of all commands look as after the restart of a container, which needs no privileges.
func (c *lastingCluster) predateProcess1(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(c.dir, "agent", "containers", "*", "state"))
	require.NoError(t, err)
	require.NotEmpty(t, files)

	startTime := regexp.MustCompile(`"Began":"\d+"`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, startTime.ReplaceAll(text, []byte(`"Began":"0"`)), 0o600))
	}
}

// Package batch retries interrupted tasks. So a task must not get that label if it was asked to end, or if a child of it may still run.
func TestTasksThatDieWithTheirAgent(t *testing.T) {
	long.Only(t, "restarts an agent")

	const startTime = 19
	if stat := statOf(1); len(stat) == 0 || stat[startTime] == "0" {
		t.Skip("no command can be older than process 1")
	}

	for _, inContainer := range []bool{true, false} {
		c := startLasting(t)
		file := func(name msg.TaskID) string { return filepath.Join(c.dir, string(name)) }

		grace := msg.KillPolicy{Grace: time.Hour}
		tasks := []msg.TaskInfo{
			{ID: "running"},
			{ID: "killed", Kill: grace},
			{ID: "limited", Kill: grace, MaxCompletion: 3 * time.Second, Labels: []resource.Label{taskmeta.Mark(taskmeta.GraceLabel)}},
			{ID: "checked", Kill: grace, Check: &msg.CheckInfo{Command: &msg.CommandInfo{Shell: true, Value: "true"}, Delay: time.Hour}},
		}
		o := c.offer(t)
		for i := range tasks {
			k := &tasks[i]
			line := "trap 'echo $$ >FILE.asked' TERM; echo $$ >FILE; while test -e FILE; do sleep 0.05; done"
			k.Name, k.Agent, k.Resources = string(k.ID), o.Agent, resource.MustParse("cpus:0.1;mem:32")
			k.Command = &msg.CommandInfo{Shell: true, Value: strings.ReplaceAll(line, "FILE", file(k.ID))}
		}
		c.accept(t, o, msg.Launch(tasks...))
		for _, k := range tasks {
			c.until(t, func() bool { return c.states[k.ID].State == msg.TaskRunning })
		}

		commands := []int{pidIn(t, file("running")), pidIn(t, file("limited.asked"))}
		for _, id := range []msg.TaskID{"killed", "checked"} {
			pidIn(t, file(id))
			require.NoError(t, c.stream.Call(t.Context(), msg.Kill{Task: id}))
			commands = append(commands, pidIn(t, file(id+".asked")))
		}
		c.awaitRecordedKills(t, 2)

		c.killWithCommands(t, commands)
		if inContainer {
			c.predateProcess1(t)
		}
		c.start(t)

		for _, k := range tasks {
			c.until(t, func() bool { return c.states[k.ID].State.Terminal() })
			isInterrupted := taskmeta.HasLabel(c.states[k.ID].Labels, taskmeta.InterruptedLabel)
			require.Equal(t, inContainer && k.ID == "running", isInterrupted, "%+v", c.states[k.ID])
		}
		require.Equal(t, msg.TaskFailed, c.states["running"].State)
		require.Equal(t, msg.TaskKilled, c.states["killed"].State)
		require.Equal(t, msg.ReasonMaxCompletionTimeReached, c.states["limited"].Reason)
	}
}

// awaitRecordedKills is needed because a command's parent enforces its time limit, and may be quicker than the agent.
func (c *lastingCluster) awaitRecordedKills(t *testing.T, want int) {
	require.Eventually(t, func() bool {
		files, _ := filepath.Glob(filepath.Join(c.dir, "agent", "containers", "*", "executor"))

		kills := 0
		for _, file := range files {
			text, _ := os.ReadFile(file)
			kills += bytes.Count(text, []byte(`"Force"`))
		}
		return kills == want
	}, time.Minute, time.Millisecond)
}
