//go:build unix

package command

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// asHostile makes the test's own program a hostile executor, and names a directory.
const asHostile = "PROFFER_TEST_HOSTILE"

// hostile is an executor that does what it should not.
type hostile struct {
	framework.NopExecutor
	dir string
}

func beHostile(dir string) error {
	signal.Ignore(syscall.SIGTERM)
	return mesosv1.RunExecutor(context.Background(), hostile{dir: dir})
}

func (h hostile) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
	for i := range 10 { // processes that leave it and do not listen either
		_ = exec.Command("sh", "-c", fmt.Sprintf("trap '' TERM; echo $$ >%s/left%d; while :; do sleep 1; done", h.dir, i)).Start()
	}
	line := strings.Repeat("x", 1023) + "\n"
	go func() {
		mib := strings.Repeat(line, 1024)
		count, _ := strconv.Atoi(string(t.Data))
		for range count {
			_, _ = io.WriteString(os.Stdout, mib)
		}
		_ = os.WriteFile(filepath.Join(h.dir, "filled"), nil, 0o600)
	}()
	var taken atomic.Int64
	for range 4 {
		go func() {
			uuid := make([]byte, 16)
			for start := time.Now(); time.Since(start) < 2*time.Second || taken.Load() < 100 && time.Since(start) < time.Minute; {
				_, _ = rand.Read(uuid)
				answer := h.call(`{"type":"UPDATE","framework_id":{"value":%q},"executor_id":{"value":"bad"},"update":{"status":{"task_id":{"value":"bad"},
					"state":"TASK_RUNNING","source":"SOURCE_EXECUTOR","uuid":%q,"message":%q}}}`, base64.StdEncoding.EncodeToString(uuid), line)
				if answer == "202 Accepted" && taken.Add(1) == 100 {
					_ = os.WriteFile(filepath.Join(h.dir, "flooded"), nil, 0o600)
				}
			}
		}()
	}
	go func() {
		answer := h.call(`{"type":"SUBSCRIBE","framework_id":{"value":%q},"executor_id":{"value":"good"},"subscribe":{}}`)
		_ = os.WriteFile(filepath.Join(h.dir, "answer"), []byte(answer), 0o600)
		_ = os.Rename(filepath.Join(h.dir, "answer"), filepath.Join(h.dir, "claimed"))
	}()
}

// call makes a call of the executor API, whose first argument is the framework's id, and returns the status.
func (hostile) call(body string, more ...any) string {
	body = fmt.Sprintf(body, append([]any{os.Getenv("MESOS_FRAMEWORK_ID")}, more...)...)
	r, err := http.NewRequest(http.MethodPost, "http://"+os.Getenv("MESOS_AGENT_ENDPOINT")+"/api/v1/executor", strings.NewReader(body))
	if err != nil {
		panic(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Authorization", "Bearer "+os.Getenv("MESOS_EXECUTOR_AUTHENTICATION_TOKEN"))
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	_, _ = io.Copy(io.Discard, answer.Body)
	return answer.Status
}

// An executor that forks, ignores SIGTERM, writes without end, floods its agent with updates and claims to be another one harms nobody: the
// agent answers, another task runs on to its end, and a kill ends all of it.
func TestHostileExecutor(t *testing.T) {
	long.Only(t, "floods an agent for seconds")
	c := startLasting(t)
	o := c.offer(t)
	resources := resource.MustParse("cpus:0.1;mem:32")
	good := msg.TaskInfo{ID: "good", Name: "good", Agent: o.Agent, Resources: resources,
		Command: &msg.CommandInfo{Value: "until test -e " + c.dir + "/end; do sleep 0.05; done", Shell: true}}
	bad := msg.TaskInfo{ID: "bad", Name: "bad", Agent: o.Agent, Resources: resource.MustParse("cpus:1;mem:512"),
		Data:     []byte(strconv.Itoa(long.Or(t, 1024, 50))), // MiB of output
		Executor: &msg.ExecutorInfo{ID: "bad", ShutdownGrace: 100 * time.Millisecond, Command: &msg.CommandInfo{Value: os.Args[0], Env: []msg.EnvVar{{Name: asHostile, Value: c.dir}}}}}
	c.accept(t, o, msg.Launch(good, bad))
	c.until(t, func() bool {
		return c.states["good"].State == msg.TaskRunning && c.states["bad"].State == msg.TaskRunning
	})

	listening := make(chan struct{})
	go func() { // the framework takes the flood as it comes
		defer close(listening)
		c.until(t, func() bool { return c.states["good"].State.Terminal() && c.states["bad"].State.Terminal() })
	}()
	var slowest time.Duration
	calls := 0
	for begun := time.Now(); ; calls++ {
		done, _ := filepath.Glob(filepath.Join(c.dir, "*ed")) // filled, flooded, claimed
		if len(done) == 3 && time.Since(begun) > 2*time.Second {
			break
		}
		require.Less(t, time.Since(begun), 3*time.Minute)
		asked := time.Now()
		status, text := postJSON(t, c.url+"/api/v1", `{"type":"GET_EXECUTORS"}`, func(r *http.Request) { r.SetBasicAuth("ann", "a") })
		require.Equal(t, http.StatusOK, status, text)
		slowest = max(slowest, time.Since(asked))
		time.Sleep(10 * time.Millisecond)
	}
	t.Logf("%d calls, the slowest took %v", calls, slowest)
	require.Less(t, slowest, time.Second)
	refused, err := os.ReadFile(filepath.Join(c.dir, "claimed"))
	require.NoError(t, err)
	require.Equal(t, "403 Forbidden", string(refused))
	outputs, err := filepath.Glob(filepath.Join(c.dir, "agent/frameworks/*/executors/bad/runs/*/stdout*"))
	require.NoError(t, err)
	require.NotEmpty(t, outputs)
	var kept int64
	for _, file := range outputs {
		if info, err := os.Stat(file); err == nil {
			kept += info.Size()
		}
	}
	require.LessOrEqual(t, kept, int64(200<<20), "twice --max-output")
	var pids []int
	for i := range 10 {
		pids = append(pids, pidIn(t, filepath.Join(c.dir, fmt.Sprint("left", i))))
	}

	require.NoError(t, os.WriteFile(filepath.Join(c.dir, "end"), nil, 0o600))
	require.NoError(t, c.stream.Call(t.Context(), msg.ShutdownExecutor{Executor: msg.ExecutorRef{Agent: o.Agent, Executor: "bad"}}))
	<-listening
	require.Equal(t, msg.TaskFinished, c.states["good"].State)
	requireGone(t, pids...)
	c.agent.finish(t)
}
