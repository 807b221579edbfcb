//go:build unix

package mesosv1_test

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// beExecutor makes this test program an executor.
const beExecutor = "MESOSV1_TEST_EXECUTOR"

func TestMain(m *testing.M) {
	if os.Getenv(beExecutor) == "" {
		os.Exit(m.Run())
	}
	if err := mesosv1.RunExecutor(context.Background(), talker{}); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// talker has tasks run until the scheduler sends their name; then it tells their data, and they have finished.
type talker struct{ framework.NopExecutor }

var told = map[msg.TaskID][]byte{}

func (talker) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	told[t.ID] = t.Data
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

func (talker) FrameworkMessage(d framework.ExecutorDriver, name []byte) {
	id := msg.TaskID(name)
	_ = d.SendMessage(told[id])
	_ = d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskFinished})
}

// An executor in Go is a framework.Executor, whether it is a function of the agent's program or a program of its own.
func TestGoExecutor(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	runTwoTasks(t, msg.CommandInfo{Value: self, Env: []msg.EnvVar{{Name: beExecutor, Value: "1"}}})
}

// docs/frameworks.md §4: an executor of a framework that checkpoints looks for its agent when their connection breaks.
func TestGoExecutorComesBack(t *testing.T) {
	long.Only(t, "waits for real retries")
	self, err := os.Executable()
	require.NoError(t, err)
	c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{}, func(f *msg.FrameworkInfo) { f.Checkpoint = true })
	c.launch(msg.ExecutorInfo{ID: "e", Command: &msg.CommandInfo{Value: self, Env: []msg.EnvVar{{Name: beExecutor, Value: "1"}}}}, "data")
	require.Equal(t, msg.TaskRunning, c.update().State)
	c.cut()
	answered := make(chan msg.TaskStatus)
	go func() {
		for {
			if m, err := c.scheduler.Next(); err != nil {
				close(answered)
				return
			} else if u, ok := m.(msg.Update); ok {
				answered <- u.Status
				return
			}
		}
	}()
	say := time.NewTicker(100 * time.Millisecond) // messages are lost while it is away
	defer say.Stop()
	patience := time.After(waitFor)
	for {
		select {
		case s := <-answered:
			require.Equal(t, msg.TaskFinished, s.State)
			return
		case <-say.C:
			require.NoError(t, c.scheduler.Call(t.Context(), msg.ToExecutor{Executor: msg.ExecutorRef{Agent: c.offer.Agent, Executor: "e"}, Data: []byte("task-1")}))
		case <-patience:
			t.Fatal("it does not come back")
		}
	}
}

// A program that no agent has started is told what it lacks.
func TestRunExecutorElsewhere(t *testing.T) {
	t.Setenv("MESOS_AGENT_ENDPOINT", "")
	err := mesosv1.RunExecutor(t.Context(), talker{})
	require.ErrorIs(t, err, mesosv1.ErrEnvironment)
	require.ErrorContains(t, err, "MESOS_AGENT_ENDPOINT is not set")
}
