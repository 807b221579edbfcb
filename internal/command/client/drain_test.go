package client

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

func TestDrainOfManyTasksPrintsFewLines(t *testing.T) {
	var lines []string
	progress := drainProgress{tell: func(line string) { lines = append(lines, line) }}

	tasks := strings.Split("abcdefghijklmnopqrstuvwxyz", "")
	for i := range len(tasks) + 1 {
		progress.report(tasks[i:])
		progress.report(tasks[i:])
	}

	require.Len(t, lines, 3+maxAwaited)
	require.Equal(t, "waiting for a, b, c, d, e, f, g, h, i, j and 16 more", lines[2])
	require.Equal(t, "waiting for z", lines[len(lines)-1])
}

func TestDrainNamesOnlyLiveTasksAsText(t *testing.T) {
	var state master.StateResult
	state.Tasks.Tasks = []master.TaskReport{
		{ID: "web-1", Name: "web", Agent: "a", State: msg.TaskRunning},
		{ID: "7", Name: "db\x1b", Agent: "a", State: msg.TaskKilling},
		{ID: "ended", Agent: "a", State: msg.TaskFinished},
		{ID: "elsewhere", Agent: "b", State: msg.TaskRunning},
	}

	var last string
	progress := drainProgress{tell: func(line string) { last = line }}
	progress.report(liveTasksOn("a", state.Tasks.Tasks))
	require.Equal(t, `waiting for 7 (db\x1b), web-1`, last)
}

func TestDrainAwaitsCommandsThatItCannotSee(t *testing.T) {
	var state master.StateResult
	for _, a := range []agentRow{{State: agentAwaited}, {State: agentDraining, Used: amountsByName{"cpus": 1}}} {
		_, areKnown := commandsOn(a, state)
		require.False(t, areKnown, a.State)
	}

	var owner master.FrameworkRow
	owner.Info = msg.FrameworkInfo{ID: "f", Labels: []resource.Label{{Key: runs.Label}}}
	state.Frameworks.Frameworks = []master.FrameworkRow{owner}
	state.Tasks.Unreachable = []master.TaskReport{{ID: "partitioned", Framework: "f", Agent: "a", State: msg.TaskUnreachable}}

	commands, areKnown := commandsOn(agentRow{ID: "a", State: agentUnreachable}, state)
	require.True(t, areKnown)
	require.Equal(t, []string{"partitioned"}, commands)
}
