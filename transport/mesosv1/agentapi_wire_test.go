package mesosv1_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// inBoth makes an agent's call in JSON and in protobuf, and returns the answer, which must be the same.
func inBoth(t *testing.T, url, call string) string {
	t.Helper()
	text := document(t, "POST", url+"/api/v1", call)
	want, err := parsed("agent.Response", []byte(text))
	require.NoError(t, err)
	answer := messageInProtobuf(t, "agent.Call", url+"/api/v1", call)
	body, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	require.Equal(t, 200, answer.StatusCode, "%s", body)
	require.Equal(t, protobuf, answer.Header.Get("Content-Type"))
	got := dynamicpb.NewMessage(mesosv1.TypeNamed("agent.Response"))
	require.NoError(t, proto.Unmarshal(body, got))
	require.True(t, proto.Equal(want, got), "%v\n%v", want, got)
	return text
}

// docs/http.md §1
func TestAgentAnswersInBothEncodings(t *testing.T) {
	dir := t.TempDir()
	run := filepath.Join(dir, "frameworks", "F", "executors", "E", "runs", "C")
	require.NoError(t, os.MkdirAll(run, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(run, "stdout"), []byte("hello\n"), 0o600))
	s := httptest.NewServer(mesosv1.AgentAPI{Files: mesosv1.Sandboxes{WorkDir: dir}})
	t.Cleanup(s.Close)
	const file = "/frameworks/F/executors/E/runs/C/stdout"
	for call, want := range map[string]string{
		`{"type":"GET_HEALTH"}`:  `"healthy":true`,
		`{"type":"GET_VERSION"}`: `"version":"1.12.0"`,
		`{"type":"LIST_FILES","list_files":{"path":"/frameworks/F/executors/E/runs/C"}}`: fmt.Sprintf(`"path":%q,"size":6`, file),
		fmt.Sprintf(`{"type":"READ_FILE","read_file":{"path":%q,"offset":1}}`, file):     `{"size":6,"data":"ZWxsbwo="}`,
		fmt.Sprintf(`{"type":"READ_FILE","read_file":{"path":%q,"offset":9}}`, file):     `{"size":6,"data":""}`,
	} {
		require.Contains(t, inBoth(t, s.URL, call), want)
	}
	requireStatus(t, 501, "does not serve", messageInProtobuf(t, "agent.Call", s.URL+"/api/v1", `{"type":"GET_CONTAINERS"}`))
}

// docs/http.md §1
func TestAgentReads(t *testing.T) {
	c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
	runTask(t, c)
	s := httptest.NewServer(mesosv1.AgentAPI{Do: c.agent.Do})
	t.Cleanup(s.Close)
	const (
		framework = `"frameworks":[{"framework_info":{"user":"u","name":"f","id":{"value":"M-0000"}`
		executor  = `"executors":[{"executor_info":{"executor_id":{"value":"sleep"},"type":"CUSTOM","framework_id":{"value":"M-0000"}`
		task      = `"launched_tasks":[{"name":"server","task_id":{"value":"t1"},"framework_id":{"value":"M-0000"},"executor_id":{"value":"sleep"},"agent_id":{"value":"M-S0"},"state":"TASK_RUNNING"`
	)
	for kind, want := range map[string][]string{
		"GET_AGENT":      {`"get_agent":{"agent_info":{"hostname":"127.0.0.1","id":{"value":"M-S0"},"port":5051`},
		"GET_FLAGS":      {`{"name":"hostname","value":"127.0.0.1"}`, `{"name":"port","value":"5051"}`, `{"name":"resources","value":"cpus:4;`},
		"GET_METRICS":    {`{"name":"slave/cpus_total","value":4}`, `{"name":"slave/cpus_used","value":1.1}`, `{"name":"slave/registered","value":1}`, `{"name":"slave/tasks_running","value":1}`},
		"GET_FRAMEWORKS": {framework},
		"GET_EXECUTORS":  {executor},
		"GET_TASKS":      {task},
		"GET_STATE":      {framework, executor, task},
	} {
		text := masterID.ReplaceAllString(inBoth(t, s.URL, agentRead(kind)), "M")
		for _, part := range want {
			require.Contains(t, text, part)
		}
	}
	requireStatus(t, 200, `"get_agent"`, request(t, "POST", s.URL+"/api/v1/operator", agentRead("GET_AGENT")))
	requireStatus(t, 200, `"slave/executors_running":1,`, request(t, "GET", s.URL+"/metrics/snapshot", ""))
}

// Answers and metrics leave out the frameworks that a caller may not read.
func TestAgentReadsShowWhatMayBeRead(t *testing.T) {
	c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
	runTask(t, c)
	s := httptest.NewServer(mesosv1.AgentAPI{Do: c.agent.Do, MayRead: func(context.Context, string, offer.FrameworkID) error { return errors.New("not yours") }})
	t.Cleanup(s.Close)
	for kind, want := range map[string]string{
		"GET_FRAMEWORKS": `"get_frameworks":{}`,
		"GET_EXECUTORS":  `"get_executors":{}`,
		"GET_TASKS":      `"get_tasks":{}`,
		"GET_STATE":      `"get_state":{"get_tasks":{},"get_executors":{},"get_frameworks":{}}`,
		"GET_METRICS":    `{"name":"slave/tasks_running","value":0}`,
	} {
		require.Contains(t, inBoth(t, s.URL, agentRead(kind)), want)
	}
}

// An agent that has ended says so.
func TestAgentReadsAfterItsEnd(t *testing.T) {
	c := newCluster(t, "cpus:4", mesosv1.Options{})
	s := httptest.NewServer(mesosv1.AgentAPI{Do: c.agent.Do})
	t.Cleanup(s.Close)
	c.stop()
	requireStatus(t, 503, "ended", request(t, "GET", s.URL+"/metrics/snapshot", ""))
	requireStatus(t, 503, "ended", request(t, "POST", s.URL+"/api/v1", agentRead("GET_STATE")))
}

// agentRead is a call that asks for something; GET_METRICS needs its field.
func agentRead(kind string) string {
	if kind == "GET_METRICS" {
		return `{"type":"GET_METRICS","get_metrics":{}}`
	}
	return fmt.Sprintf(`{"type":%q}`, kind)
}
