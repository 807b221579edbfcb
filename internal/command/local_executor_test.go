//go:build unix

package command

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// asExecutor makes the test's own program an executor.
const asExecutor = "PROFFER_TEST_EXECUTOR"

func beExecutor() {
	if err := mesosv1.RunExecutor(context.Background(), &echo{data: map[msg.TaskID][]byte{}}); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// echo does what transport/mesosv1/testdata/executor.py does: a task runs until the scheduler sends its name, then it answers with its
// data and has finished.
type echo struct {
	framework.NopExecutor
	data map[msg.TaskID][]byte
}

func (e *echo) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	e.data[t.ID] = t.Data
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

func (e *echo) FrameworkMessage(d framework.ExecutorDriver, name []byte) {
	_ = d.SendMessage(e.data[msg.TaskID(name)])
	_ = d.SendStatus(msg.TaskStatus{Task: msg.TaskID(name), State: msg.TaskFinished})
}

// executorOfTest starts beExecutor.
func executorOfTest(t *testing.T) msg.ExecutorInfo {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	return msg.ExecutorInfo{ID: "go", Command: &msg.CommandInfo{Value: self, Env: []msg.EnvVar{{Name: asExecutor, Value: "1"}}}}
}

// Executors in any language run tasks, whether or not users need credentials. The executors themselves need none.
//
// docs/http.md §1
func TestLocalServesExecutors(t *testing.T) {
	long.Only(t, "starts executors in several languages")
	commands := map[string]msg.CommandInfo{"go": *executorOfTest(t).Command}
	if python, err := exec.LookPath("python3"); err == nil {
		script, err := filepath.Abs("../../transport/mesosv1/testdata/executor.py")
		require.NoError(t, err)
		commands["python"] = msg.CommandInfo{Value: python, Arguments: []string{python, script}} // Python finds its library by argv[0]
	}
	credentials := filepath.Join(t.TempDir(), "credentials")
	require.NoError(t, os.WriteFile(credentials, []byte("ops s3cret"), 0o600))
	for name, x := range map[string]struct {
		flags  []string
		client mesosv1.Client
	}{
		"open":    {},
		"secured": {[]string{"--credentials", credentials}, mesosv1.Client{User: "ops", Password: "s3cret"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := startLocal(t, x.flags...)
			x.client.URL = s.master
			l := subscribeAs(t, x.client)
			for id, command := range commands {
				l.runOn(t, msg.ExecutorInfo{ID: msg.ExecutorID(id), Command: &command})
			}
			s.end(t, syscall.SIGTERM)
		})
	}
}

// runOn runs a task on an executor that works like echo.
func (l *scheduler) runOn(t *testing.T, e msg.ExecutorInfo) {
	t.Helper()
	o, id := l.offer(t), msg.TaskID(e.ID)
	l.accept(t, o, msg.Launch(msg.TaskInfo{ID: id, Name: string(id), Agent: o.Agent, Executor: &e, Data: []byte("hello"), Resources: resource.MustParse("cpus:0.1;mem:32")}))
	l.until(t, func() bool { return l.states[id].State == msg.TaskRunning })
	require.NoError(t, l.stream.Call(t.Context(), msg.ToExecutor{Executor: msg.ExecutorRef{Agent: o.Agent, Executor: e.ID}, Data: []byte(id)}))
	for answered := false; !answered; {
		m, err := l.stream.Next()
		require.NoError(t, err)
		var answer msg.FromExecutor
		if answer, answered = m.(msg.FromExecutor); answered {
			require.Equal(t, "hello", string(answer.Data))
		}
	}
	l.until(t, func() bool { return l.states[id].State == msg.TaskFinished })
}
