package mesosv1_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// nextRecord reads a record of an operator's stream. M stands for the master's id.
func nextRecord(t *testing.T, r *bufio.Reader) string {
	t.Helper()
	length, err := r.ReadString('\n')
	require.NoError(t, err)
	n, err := strconv.Atoi(strings.TrimSpace(length))
	require.NoError(t, err)
	record := make([]byte, n)
	_, err = io.ReadFull(r, record)
	require.NoError(t, err)
	require.NoError(t, checkForm("master.Event", record), "%s", record)
	return masterID.ReplaceAllString(string(record), "M")
}

// The events tell what a cluster does, from a snapshot on (docs/http.md §4).
func TestOperatorEvents(t *testing.T) {
	c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
	o := newOperator(t, c)
	answer := request(t, "POST", c.URL+"/api/v1", `{"type":"SUBSCRIBE"}`)
	require.Equal(t, 200, answer.StatusCode)
	require.Equal(t, "application/json", answer.Header.Get("Content-Type"))
	require.Equal(t, []string{"chunked"}, answer.TransferEncoding)
	require.NotContains(t, answer.Header, "Mesos-Stream-Id")
	r := bufio.NewReader(answer.Body)
	first := nextRecord(t, r)
	require.Contains(t, first, `{"type":"SUBSCRIBED","subscribed":{"get_state":{"get_tasks":{},`)
	require.Contains(t, first, `"get_agents":{"agents":[{"agent_info":`)
	require.Contains(t, first, `"heartbeat_interval_seconds":15.0}}`)
	require.Equal(t, `{"type":"HEARTBEAT"}`, nextRecord(t, r))
	same := inProtobuf(t, c.URL+"/api/v1", `{"type":"SUBSCRIBE"}`)
	require.Equal(t, protobuf, same.Header.Get("Content-Type"))
	var length int
	_, err := fmt.Fscanln(same.Body, &length)
	require.NoError(t, err)
	record := make([]byte, length)
	_, err = io.ReadFull(same.Body, record)
	require.NoError(t, err)
	require.NoError(t, proto.Unmarshal(record, dynamicpb.NewMessage(mesosv1.TypeNamed("master.Event"))))

	s := runTask(t, c)
	require.NoError(t, s.Call(t.Context(), msg.Kill{Task: "t1"}))
	u := await[msg.Update](t, s).Status
	require.NoError(t, s.Call(t.Context(), msg.Acknowledge{Agent: u.Agent, Task: u.Task, UUID: u.UUID}))
	require.NoError(t, s.Call(t.Context(), msg.Teardown{}))
	for _, want := range []string{
		`{"type":"FRAMEWORK_ADDED","framework_added":{"framework":{"framework_info":{"user":"u","name":"f","id":{"value":"M-0000"}`,
		`{"type":"TASK_ADDED","task_added":{"task":{"name":"server","task_id":{"value":"t1"}`,
		`{"type":"TASK_UPDATED","task_updated":{"framework_id":{"value":"M-0000"},"status":{"task_id":{"value":"t1"},"state":"TASK_RUNNING"`,
		`{"type":"TASK_UPDATED","task_updated":{"framework_id":{"value":"M-0000"},"status":{"task_id":{"value":"t1"},"state":"TASK_KILLED"`,
		`{"type":"FRAMEWORK_REMOVED","framework_removed":{"framework_info":{"user":"u","name":"f","id":{"value":"M-0000"}`,
	} {
		got := nextRecord(t, r)
		require.True(t, strings.HasPrefix(got, want), "%s\nwant: %s", got, want)
	}

	status, text := o.call(t, `{"type":"MARK_AGENT_GONE","mark_agent_gone":{"agent_id":{"value":"M-S0"}}}`)
	require.Equal(t, 200, status, text)
	require.Equal(t, `{"type":"AGENT_REMOVED","agent_removed":{"agent_id":{"value":"M-S0"}}}`, nextRecord(t, r))
	c.stop()
	_, err = r.ReadByte()
	require.ErrorIs(t, err, io.EOF)
}

// An operator who subscribes and does not read loses the subscription.
func TestOperatorMustKeepUp(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	large := msg.FrameworkInfo{ID: "f", Name: strings.Repeat("x", 1<<20), User: "u"}
	ended := make(chan error, 1)
	c := newCluster(t, "cpus:1", mesosv1.Options{WriteTimeout: time.Second,
		Follow: func(_ context.Context, _ string, _ int, first func(master.EventsResult) error, next func(master.Event) error) error {
			err := first(master.EventsResult{HeartbeatInterval: time.Second})
			for err == nil {
				err = next(master.FrameworkRemoved{Framework: "f", Info: &large})
			}
			ended <- err
			return err
		}})
	require.Equal(t, 200, request(t, "POST", c.URL+"/api/v1", `{"type":"SUBSCRIBE"}`).StatusCode)
	select {
	case err := <-ended:
		require.ErrorContains(t, err, "timeout")
	case <-time.After(waitFor):
		t.Fatal("the stream has not ended")
	}
}
