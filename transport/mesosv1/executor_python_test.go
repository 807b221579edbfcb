//go:build unix

package mesosv1_test

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// An executor that knows nothing but HTTP and JSON runs two tasks, which talk with their scheduler.
func TestPythonExecutor(t *testing.T) {
	long.Only(t, "starts Python")
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("there is no python3 here")
	}
	script, err := filepath.Abs("testdata/executor.py")
	require.NoError(t, err)
	runTwoTasks(t, msg.CommandInfo{Value: python, Arguments: []string{python, script}}) // Python finds its library by argv[0]
}

// runTwoTasks runs two tasks on one executor. Each runs until it is told its name, and answers with its data.
func runTwoTasks(t *testing.T, command msg.CommandInfo) {
	for name, access := range map[string]mesosv1.Access{"open": {}, "secured": {Credentials: []mesosv1.Credential{{Principal: "p", Secret: "s"}}}} {
		t.Run(name, func(t *testing.T) {
			c := newPrograms(t, access, agent.Timeouts{})
			c.launch(msg.ExecutorInfo{ID: "e", Command: &command}, "one", "two")
			for range 2 {
				require.Equal(t, msg.TaskRunning, c.update().State)
			}
			e := msg.ExecutorRef{Agent: c.offer.Agent, Executor: "e"}
			for task, data := range map[string]string{"task-1": "one", "task-2": "two"} {
				require.NoError(t, c.scheduler.Call(t.Context(), msg.ToExecutor{Executor: e, Data: []byte(task)}))
				require.Equal(t, data, string(await[msg.FromExecutor](t, c.scheduler).Data))
				s := c.update()
				require.Equal(t, msg.TaskFinished, s.State)
				require.Equal(t, msg.TaskID(task), s.Task)
			}
			require.NoError(t, c.scheduler.Call(t.Context(), msg.ShutdownExecutor{Executor: e}))
			require.Zero(t, await[msg.Failure](t, c.scheduler).Status)
		})
	}
}
