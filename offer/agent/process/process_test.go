//go:build unix

package process_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// docs/frameworks.md §4: a task ends as its command does, and says why.
func TestEnds(t *testing.T) {
	c := start(t, process.Options{})
	argv := func(value string, args ...string) *msg.CommandInfo {
		return &msg.CommandInfo{Value: value, Arguments: args}
	}
	for id, want := range map[msg.TaskID]struct {
		command *msg.CommandInfo
		state   msg.TaskState
		text    string
	}{
		"good":      {shell("", "exit 0").Command, msg.TaskFinished, "Command exited with status 0"},
		"bad":       {shell("", "exit 7").Command, msg.TaskFailed, "Command exited with status 7"},
		"signal":    {shell("", "kill -SEGV $$").Command, msg.TaskFailed, "Command terminated with signal Segmentation fault"},
		"program":   {argv("true"), msg.TaskFinished, "Command exited with status 0"},
		"none":      {argv("no-such-program"), msg.TaskFailed, `cannot run the command: program "no-such-program": executable file not found in $PATH`},
		"no file":   {argv("/no/such/program"), msg.TaskFailed, `cannot run the command: program "/no/such/program": no such file or directory`},
		"no shell":  {argv("echo hello"), msg.TaskFailed, `cannot run the command: program "echo hello": executable file not found in $PATH; run a shell line with sh -c "LINE", or set shell`},
		"a space":   {argv("/opt/My App/run"), msg.TaskFailed, `cannot run the command: program "/opt/My App/run": no such file or directory; run a shell line with sh -c "LINE", or set shell`},
		"no rights": {argv("/etc/passwd"), msg.TaskFailed, `cannot run the command: program "/etc/passwd": permission denied; make it executable`},
		"empty":     {argv(""), msg.TaskFailed, "cannot run the command: its value is empty; name a program, or a shell line"},
		"zero":      {argv("true", "a\x00"), msg.TaskFailed, "cannot run the command: its argument 0 contains a zero byte, which cannot be passed to a process"},
		"secret": {&msg.CommandInfo{Value: "true", Env: []msg.EnvVar{{Name: "KEY", Secret: `{"type":"REFERENCE"}`}}}, msg.TaskFailed,
			"cannot run the command: its variable KEY is a secret, but this agent does not support secrets; set a plain value"},
		"user": {&msg.CommandInfo{Value: "true", User: "nobody-knows"}, msg.TaskFailed,
			`cannot run the command: its user "nobody-knows" is not known here; create that user on the agent's machine, or name another one`},
	} {
		c.launch(msg.TaskInfo{ID: id, Command: want.command})
		require.Equal(t, want.text, c.until(id, want.state).Message, id)
	}
	docker := shell("docker", "true")
	docker.Container = `{"type":"DOCKER","docker":{"image":"busybox"}}`
	c.launch(docker)
	require.Contains(t, c.until("docker", msg.TaskFailed).Message, "it asks for a container with docker")
	plain := shell("plain", "true")
	plain.Container = `{"type":"MESOS","mesos":{}}`
	c.launch(plain)
	c.until("plain", msg.TaskFinished)
}

// The package documentation: what a command finds around it.
func TestSurroundings(t *testing.T) {
	t.Setenv("LEAK", "me")
	c := start(t, process.Options{Env: []msg.EnvVar{{Name: "A", Value: "launcher"}, {Name: "B", Value: "launcher"}}})
	c.launch(msg.TaskInfo{ID: "t", Command: &msg.CommandInfo{
		Value: "sh", Arguments: []string{"zero", "-c", `echo "$0 $1|$A|$B|$LEAK|$MESOS_TASK_ID"; pwd; echo "$MESOS_SANDBOX"; cat; echo oh >&2`, "one", "two"},
		Env: []msg.EnvVar{{Name: "B", Value: "task"}},
	}})
	c.until("t", msg.TaskFinished)
	out := strings.Split(c.file("stdout"), "\n")
	require.Equal(t, "one two|launcher|task||t", out[0])
	sandbox, err := filepath.EvalSymlinks(out[2]) // pwd prints no links
	require.NoError(t, err)
	require.Equal(t, out[1], sandbox)
	require.True(t, strings.HasPrefix(out[2], c.work))
	require.Equal(t, "oh\n", c.file("stderr"))
}

// docs/failures.md §8: SIGTERM goes to all processes of the command; one that ignores it is killed when its grace is over.
func TestKill(t *testing.T) {
	c := start(t, process.Options{})
	c.launch(shell("deaf", "trap '' TERM; echo $$ > pid; while true; do sleep 300; done"))
	c.until("deaf", msg.TaskRunning)
	pid := c.pid("pid")
	require.NoError(t, c.driver.Kill("deaf", "", msg.KillPolicy{Grace: 100 * time.Millisecond}))
	c.until("deaf", msg.TaskKilling)
	require.Equal(t, "Command terminated with signal Killed", c.until("deaf", msg.TaskKilled).Message)
	gone(t, pid)
}

// A kill may come at any moment: also right after a task's start, before its command has done anything.
func TestKillAtOnce(t *testing.T) {
	c := start(t, process.Options{})
	lines := []string{"sleep 300", "trap '' TERM; sleep 300", "(setsid sleep 300 &); sleep 300"}
	id := func(round, i int) msg.TaskID { return msg.TaskID(fmt.Sprintf("t%d-%d", round, i)) }
	for round, state := range []msg.TaskState{msg.TaskStarting, msg.TaskRunning} {
		for i, line := range lines {
			c.launch(shell(id(round, i), line))
			c.until(id(round, i), state)
			require.NoError(t, c.driver.Kill(id(round, i), "", msg.KillPolicy{Grace: 10 * time.Millisecond}))
		}
		for i := range lines {
			c.until(id(round, i), msg.TaskKilled)
		}
	}
}

// A command whose first process ends at SIGTERM may still take its grace to clean up.
func TestKillGently(t *testing.T) {
	c := start(t, process.Options{})
	c.launch(shell("t", `sh -c 'trap "sleep 0.2; echo clean > done; exit" TERM; echo $$ > pid; while true; do sleep 0.01; done' & wait`))
	pid := c.pid("pid")
	require.NoError(t, c.driver.Kill("t", "", msg.KillPolicy{Grace: time.Minute}))
	require.Equal(t, "Command terminated with signal Terminated", c.until("t", msg.TaskKilled).Message)
	gone(t, pid)
	require.Equal(t, "clean\n", c.file("done"))
}

// Nothing outlives a task: neither what it leaves in the background, nor daemons, which leave its session and lose their parent.
func TestNothingSurvives(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere daemons survive")
	}
	const daemon = `(setsid env -i sh -c 'echo $$ > NAME; exec sleep 300' &) ; while ! test -s NAME; do sleep 0.01; done; `
	c := start(t, process.Options{})
	c.launch(shell("ends", strings.ReplaceAll(daemon, "NAME", "pid1")))
	c.until("ends", msg.TaskFinished)
	gone(t, c.pid("pid1"))

	c.launch(shell("runs", strings.ReplaceAll(daemon, "NAME", "pid2")+"sleep 300"))
	c.until("runs", msg.TaskRunning)
	pid := c.pid("pid2")
	c.end() // the agent and its launcher
	gone(t, pid)
}

// docs/failures.md §8: the default executor runs a group as processes; when one fails the others are killed.
func TestGroup(t *testing.T) {
	c := start(t, process.Options{})
	c.launch(shell("one", "echo $MESOS_TASK_ID; while ! test -e ../two/stdout; do sleep 0.01; done; exit 1"), shell("two", "echo $$ > pid; sleep 300"))
	require.Equal(t, "Command exited with status 1", c.until("one", msg.TaskFailed).Message)
	require.Contains(t, c.until("two", msg.TaskKilled).Message, "task one of its group ended with TASK_FAILED")
	require.Equal(t, "one\n", c.file("tasks/one/stdout"))
}

// docs/failures.md §2: a task that takes too long has failed.
func TestMaxCompletion(t *testing.T) {
	c := start(t, process.Options{})
	slow := shell("slow", "sleep 300")
	slow.MaxCompletion = 50 * time.Millisecond
	c.launch(slow)
	require.Equal(t, msg.ReasonMaxCompletionTimeReached, c.until("slow", msg.TaskFailed).Reason)
}

// docs/failures.md §2, docs/design.md §4: checks of all kinds are carried out, and a task that is not healthy is killed.
func TestChecks(t *testing.T) {
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(map[string]int{"/teapot": http.StatusTeapot}[r.URL.Path])
	}))
	defer web.Close()
	port := web.Listener.Addr().(*net.TCPAddr).Port
	c := start(t, process.Options{})
	for id, check := range map[msg.TaskID]struct {
		info msg.CheckInfo
		want msg.CheckStatus
	}{
		"command": {msg.CheckInfo{Command: &msg.CommandInfo{Value: "test -e stdout && exit 3", Shell: true}}, msg.CheckStatus{ExitCode: new(3)}},
		"http":    {msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: port, Path: "/teapot"}}, msg.CheckStatus{HTTPStatus: new(http.StatusTeapot)}},
		"tcp":     {msg.CheckInfo{TCP: &msg.TCPCheck{Port: port}}, msg.CheckStatus{Connected: new(true)}},
	} {
		i := shell(id, "sleep 300")
		check.info.Delay, check.info.Interval = time.Millisecond, time.Millisecond
		check.want.Kind = check.info.Kind()
		i.Check = &check.info
		c.launch(i)
		for s := c.until(id, msg.TaskRunning); s.Reason != msg.ReasonTaskCheckStatusUpdated; {
			s = c.until(id, msg.TaskRunning)
			require.Equal(t, &check.want, s.Check)
		}
	}
	for id, check := range map[msg.TaskID]struct {
		info    msg.CheckInfo
		healthy bool
	}{
		"sick command": {msg.CheckInfo{Command: &msg.CommandInfo{Value: "false"}}, false},
		"sick http":    {msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: port, Path: "/teapot"}}, false},
		"good command": {msg.CheckInfo{Command: &msg.CommandInfo{Value: "true"}}, true},
		"good http":    {msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: port, Path: "/teapot", Statuses: []int{http.StatusTeapot}}}, true},
		"good tcp":     {msg.CheckInfo{TCP: &msg.TCPCheck{Port: port}}, true},
	} {
		i := shell(id, "sleep 300")
		check.info.Delay, check.info.Interval = 1, 50*time.Millisecond
		i.HealthCheck = &msg.HealthCheckInfo{CheckInfo: check.info, Failures: 2, Grace: 1}
		c.launch(i)
		if check.healthy {
			for s := c.until(id, msg.TaskRunning); s.Reason != msg.ReasonTaskHealthCheckStatusUpdated || !*s.Healthy; {
				s = c.until(id, msg.TaskRunning)
			}
			continue
		}
		s := c.until(id, msg.TaskKilled)
		require.Contains(t, s.Message, "its health check failed 2 times in a row")
		require.False(t, *s.Healthy)
	}
}

// The executors of a framework's own that are functions of this program run beside commands; others are refused.
func TestExecutors(t *testing.T) {
	c := start(t, process.Options{Executors: host.Executors{"mine": func(host.StartInfo) framework.Executor { return finisher{} }}})
	c.launch(msg.TaskInfo{ID: "function", Executor: &msg.ExecutorInfo{ID: "mine"}})
	c.until("function", msg.TaskFinished)
	c.launch(msg.TaskInfo{ID: "program", Executor: &msg.ExecutorInfo{ID: "other", Command: &msg.CommandInfo{Value: "./executor"}}})
	require.Contains(t, c.until("program", msg.TaskFailed).Message, "launch tasks with a command")
}

// finisher has tasks finish at once.
type finisher struct{ framework.NopExecutor }

func (finisher) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFinished})
}

// An agent without a WorkDir has no sandboxes.
func TestNoSandbox(t *testing.T) {
	l := process.New(inproc.NewLive(inproc.Config{}), process.Options{})
	defer l.Close()
	err := l.Start(agent.Start{Command: true, Directory: "frameworks/none"}, nil)
	require.ErrorIs(t, err, process.ErrCommand)
	require.ErrorContains(t, err, "give the agent a WorkDir")
}
