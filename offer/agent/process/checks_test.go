//go:build unix

package process_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
)

// health launches a task with a check, and returns its first update with a result.
func (c *cluster) health(id msg.TaskID, check msg.CheckInfo) msg.TaskStatus {
	task := shell(id, "sleep 300")
	check.Delay = time.Nanosecond
	task.HealthCheck = &msg.HealthCheckInfo{CheckInfo: check, Failures: 1, Grace: time.Nanosecond}
	c.launch(task)
	for {
		if s := c.until(id, msg.TaskRunning); s.Healthy != nil {
			return s
		}
	}
}

// A failed health check says why, in its own update and in the last one.
func TestCauseOfFailedHealthCheck(t *testing.T) {
	var port int
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, fmt.Sprintf("http://LocalHost:%d/", port), http.StatusFound)
		case "/loop":
			http.Redirect(w, r, "/loop", http.StatusFound)
		default:
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer web.Close()
	port = web.Listener.Addr().(*net.TCPAddr).Port
	c := start(t, process.Options{})
	for want, check := range map[string]msg.CheckInfo{
		"answers 503 Service Unavailable":    {HTTP: &msg.HTTPCheck{Port: port, Path: "/moved"}},
		"redirects more than 10 times":       {HTTP: &msg.HTTPCheck{Port: port, Path: "/loop"}},
		"exited with status 127 (not found)": {Command: &msg.CommandInfo{Value: "no-such-probe", Shell: true}},
		"longer than its timeout of 1ms":     {Command: &msg.CommandInfo{Value: "sleep 300", Shell: true}, Timeout: time.Millisecond},
	} {
		s := c.health(msg.TaskID(want), check)
		require.False(t, *s.Healthy, want)
		require.Contains(t, s.Message, want)
		require.Contains(t, c.until(s.Task, msg.TaskKilled).Message, want)
	}
}

func TestHealthCheckOverIPv6(t *testing.T) {
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		t.Skip("this host has no IPv6: ", err)
	}
	web := &httptest.Server{Listener: l, Config: &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}}
	web.Start()
	defer web.Close()
	c, port := start(t, process.Options{}), l.Addr().(*net.TCPAddr).Port
	require.True(t, *c.health("http", msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: port}}).Healthy)
	require.True(t, *c.health("tcp", msg.CheckInfo{TCP: &msg.TCPCheck{Port: port}}).Healthy)
}

// A process in another session gets SIGTERM, and its grace period even if the first process ends at once.
func TestGraceForOtherProcessGroups(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere only the group is known")
	}
	c := start(t, process.Options{})
	// The child writes the file. Just after the fork it still has the trap, and would lose a signal.
	task := shell("t", `setsid sh -c 'trap "sleep 0.1; echo saved > result; exit" TERM; (echo $$ > pid; exec sleep 300) & wait' & wait`)
	task.Kill.Grace = time.Hour
	c.launch(task)
	pid := c.pid("pid")
	require.NoError(t, c.driver.Kill("t", "", msg.KillPolicy{}))
	c.until("t", msg.TaskKilled)
	require.Equal(t, "saved\n", c.file("result"))
	gone(t, pid)
}

// A task gets the variables of Mesos, but not the token of its executor.
func TestVariablesOfMesos(t *testing.T) {
	c := start(t, process.Options{ExecutorEnv: func(agent.Start) []msg.EnvVar {
		return []msg.EnvVar{{Name: "MESOS_AGENT_ENDPOINT", Value: "127.0.0.1:1"}, {Name: "MESOS_EXECUTOR_AUTHENTICATION_TOKEN", Value: "secret"}}
	}})
	c.launch(shell("t", `test "$MESOS_DIRECTORY" = "$MESOS_SANDBOX" && env`))
	s := c.until("t", msg.TaskFinished)
	env := c.file("stdout")
	for _, want := range []string{"AGENT_ENDPOINT=127.0.0.1:1", "SLAVE_PID=slave(1)@127.0.0.1:1", "CONTAINER_IP=127.0.0.1", "SLAVE_ID=" + string(s.Agent),
		"ALLOCATION_ROLE=dev"} {
		require.Contains(t, env, "MESOS_"+want+"\n")
	}
	require.NotContains(t, env, "secret")
}
