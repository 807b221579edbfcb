//go:build unix

package mesosv1_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// idle is a command that does nothing: the test plays the executor.
var idle = &msg.CommandInfo{Value: "sleep 300", Shell: true}

// call is a call of executor e of the scheduler's framework.
func (c *programs) call(kind, fields string) string {
	return fmt.Sprintf(`{"framework_id":{"value":%q},"executor_id":{"value":"e"},"type":%q%s}`, c.scheduler.Subscribed.Framework, kind, fields)
}

func status(fields string) string {
	return `,"update":{"status":{"task_id":{"value":"task-1"},"uuid":"KclKI/nbQPukBlm0U3r6XA==","source":"SOURCE_EXECUTOR","state":"TASK_RUNNING"` + fields + `}}`
}

// subscribe waits until the executor was asked for, and subscribes as it.
func (c *programs) subscribe(fields string) *bufio.Reader {
	c.t.Helper()
	for {
		answer := request(c.t, "POST", c.agent+executorPath, c.call("SUBSCRIBE", `,"subscribe":{`+fields+`}`))
		require.Equal(c.t, http.StatusOK, answer.StatusCode)
		require.Equal(c.t, []string{"chunked"}, answer.TransferEncoding)
		require.Equal(c.t, "application/json", answer.Header.Get("Content-Type"))
		records := bufio.NewReader(answer.Body)
		if line, err := records.Peek(len(`21` + "\n" + `{"type":"SHUTDOWN"}`)); err != nil || !strings.Contains(string(line), "SHUTDOWN") {
			return records
		}
		time.Sleep(tick)
	}
}

// event reads an event and gives its type and what belongs to it.
func event(t *testing.T, r *bufio.Reader) (kind string, fields map[string]any) {
	t.Helper()
	line, err := r.ReadString('\n')
	require.NoError(t, err)
	n, err := strconv.Atoi(strings.TrimSpace(line))
	require.NoError(t, err)
	text := make([]byte, n)
	_, err = io.ReadFull(r, text)
	require.NoError(t, err)
	var e map[string]any
	require.NoError(t, json.Unmarshal(text, &e))
	fields, _ = e[strings.ToLower(e["type"].(string))].(map[string]any)
	return e["type"].(string), fields
}

// docs/http.md §3, §1: calls of executors that are wrong in themselves.
func TestExecutorStatuses(t *testing.T) {
	t.Parallel()
	c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{})
	c.launch(msg.ExecutorInfo{ID: "e", Command: idle}, "")
	c.subscribe("")
	long := strings.Repeat("A", 2<<20)
	for _, x := range []struct {
		body    string
		headers []string
		status  int
		why     string
	}{
		{"{}", nil, 400, `"executor_id" is missing`},
		{strings.Repeat(" ", 5<<20), nil, 413, "split it"},
		{c.call("RUN", ""), nil, 400, "HEARTBEAT, MESSAGE, SUBSCRIBE, UPDATE"},
		{c.call("UNKNOWN", ""), nil, 501, ""},
		{"", []string{"Content-Type: application/x-protobuf"}, 400, `"executor_id" is missing`},
		{c.call("HEARTBEAT", ""), nil, 202, ""},
		{strings.Replace(c.call("HEARTBEAT", ""), `"e"`, `"other"`, 1), nil, 202, ""},
		{strings.Replace(c.call("MESSAGE", `,"message":{"data":""}`), `"e"`, `"other"`, 1), nil, 403, "SUBSCRIBE first"},
		{c.call("MESSAGE", `,"message":{"data":"`+long+`"}`), nil, 400, "1048576 are allowed"},
		{c.call("UPDATE", status("")), nil, 202, ""},
		{c.call("UPDATE", status(`,"uuid":null`)), nil, 400, "draw 16 random bytes"},
		{c.call("UPDATE", status(`,"uuid":"AAAA"`)), nil, 400, "a uuid has 16"},
		{c.call("UPDATE", status(`,"source":"SOURCE_AGENT"`)), nil, 400, "say SOURCE_EXECUTOR"},
		{c.call("UPDATE", status(`,"state":"TASK_STAGING"`)), nil, 400, "TASK_STAGING"},
		{c.call("UPDATE", status(`,"executor_id":{"value":"other"}`)), nil, 400, "leave it out"},
		{c.call("UPDATE", status(`,"data":"`+long+`"`)), nil, 400, "1048576 are allowed"},
	} {
		t.Run(fmt.Sprint(x.status, x.why), func(t *testing.T) {
			requireStatus(t, x.status, x.why, request(t, "POST", c.agent+"/slave(1)"+executorPath, x.body, x.headers...))
		})
	}
	requireStatus(t, 404, "", request(t, "GET", c.agent+"/other", ""))
	requireStatus(t, 403, "web page", request(t, "POST", c.agent+executorPath, "{}", "Origin: http://elsewhere.example"))
}

// Where credentials are needed executors need their token, and it is good for them alone.
func TestExecutorTokens(t *testing.T) {
	api := mesosv1.WrapAgent(inproc.NewLive(inproc.Config{}), "127.0.0.1:5051", mesosv1.Options{})
	port, err := api.Open(t.Context(), "agent", newBox())
	require.NoError(t, err)
	defer port.Close()
	server := httptest.NewServer(api.Handler(mesosv1.Access{Credentials: []mesosv1.Credential{{Principal: "p", Secret: "s"}}}, http.NotFoundHandler()))
	defer server.Close()
	token := ""
	for _, v := range api.Env(agent.Start{Framework: msg.FrameworkInfo{ID: "f"}, Executor: msg.ExecutorInfo{ID: "e"}, Container: "c"}) {
		if v.Name == "MESOS_EXECUTOR_AUTHENTICATION_TOKEN" {
			token = v.Value
		}
	}
	beat := `{"framework_id":{"value":"f"},"executor_id":{"value":"e"},"type":"HEARTBEAT"}`
	requireStatus(t, 202, "", request(t, "POST", server.URL+executorPath, beat, "Authorization: Bearer "+token))
	requireStatus(t, 403, `executor "e"`, request(t, "POST", server.URL+executorPath, strings.Replace(beat, `"e"`, `"x"`, 1), "Authorization: Bearer "+token))
	for _, bad := range []string{"", "Basic cDpz", "Bearer x", "Bearer " + token[:len(token)-2], "Bearer eA" + token[2:]} {
		answer := request(t, "POST", server.URL+executorPath, beat, "Authorization: "+bad)
		requireStatus(t, 401, "MESOS_EXECUTOR_AUTHENTICATION_TOKEN", answer)
		require.Contains(t, answer.Header.Get("WWW-Authenticate"), "Bearer")
	}
	requireStatus(t, 401, "", request(t, "GET", server.URL+"/other", ""))
}

// docs/http.md §4, §1: SUBSCRIBED comes first, also before the acknowledgements of what came with SUBSCRIBE; a new subscription
// ends the old one; an executor that the agent does not know is told to end.
func TestExecutorSubscribes(t *testing.T) {
	t.Parallel()
	c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{})
	c.launch(msg.ExecutorInfo{ID: "e", Command: idle}, "hello")
	first := c.subscribe("")
	kind, fields := event(t, first)
	require.Equal(t, "SUBSCRIBED", kind)
	require.Equal(t, map[string]any{"value": "e"}, fields["executor_info"].(map[string]any)["executor_id"])
	require.Equal(t, "f", fields["framework_info"].(map[string]any)["name"])
	require.Equal(t, "127.0.0.1", fields["agent_info"].(map[string]any)["hostname"])
	kind, fields = event(t, first)
	require.Equal(t, "LAUNCH", kind)
	require.Equal(t, "aGVsbG8=", fields["task"].(map[string]any)["data"])

	update := strings.TrimPrefix(status(""), `,"update":`)
	second := c.subscribe(`"unacknowledged_updates":[` + update + `],"unacknowledged_tasks":null`)
	kind, _ = event(t, second)
	require.Equal(t, "SUBSCRIBED", kind)
	kind, fields = event(t, second)
	require.Equal(t, "ACKNOWLEDGED", kind)
	require.Equal(t, "KclKI/nbQPukBlm0U3r6XA==", fields["uuid"])
	require.Equal(t, msg.TaskRunning, c.update().State)
	_, err := io.ReadAll(first)
	require.NoError(t, err, "the old subscription has ended")

	stranger := strings.Replace(c.call("SUBSCRIBE", `,"subscribe":{}`), `"e"`, `"other"`, 1)
	requireStatus(t, 200, "19\n"+`{"type":"SHUTDOWN"}`, request(t, "POST", c.agent+executorPath, stranger))
}

// The session of docs/http.md §4, with the calls that stand there.
func TestExecutorSession(t *testing.T) {
	t.Parallel()
	for _, content := range []string{typeJSON, typeProtobuf} {
		t.Run(content, func(t *testing.T) {
			c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{})
			c.launch(msg.ExecutorInfo{ID: "e1", Command: idle}, "")
			require.Eventually(t, func() bool { return len(c.output("e1")) > 0 }, waitFor, tick)
			const uuid = "m6JjWl2ASESXgRrmZoWmPw=="
			s := session{T: t, api: "executor", url: c.agent, send: content, accept: content, section: "Executor",
				ids: map[string]string{"M-0000": string(c.scheduler.Subscribed.Framework), "M-S0": string(c.offer.Agent), "t2": "task-1"}}
			s.subscribe(s.worked("SUBSCRIBE"))
			s.nextWorked("SUBSCRIBED")
			s.nextWorked("LAUNCH")
			s.call(s.worked("UPDATE"))
			require.Equal(t, msg.TaskRunning, c.update().State)
			require.Equal(t, uuid, s.nextWorked("ACKNOWLEDGED").Acknowledged.UUID)

			killed := strings.NewReplacer("TASK_RUNNING", "TASK_KILLED", uuid, "KclKI/nbQPukBlm0U3r6XA==").Replace(s.worked("UPDATE"))
			s.call(s.worked("MESSAGE"))
			require.Equal(t, "hi", string(await[msg.FromExecutor](t, c.scheduler).Data))
			require.NoError(t, c.scheduler.Call(t.Context(), msg.Kill{Task: "task-1"}))
			s.nextWorked("KILL")
			_, status, _ := strings.Cut(killed, `"update":`)
			s.subscribe(strings.Replace(s.worked("SUBSCRIBE"), `"unacknowledged_updates":[]`, `"unacknowledged_updates":[`+status[:len(status)-1]+`]`, 1))
			s.next("SUBSCRIBED")
			require.Equal(t, "KclKI/nbQPukBlm0U3r6XA==", s.next("ACKNOWLEDGED").Acknowledged.UUID)
			require.Equal(t, msg.TaskKilled, c.update().State)
			require.NoError(t, c.scheduler.Call(t.Context(), msg.Teardown{}))
			s.next("SHUTDOWN")
		})
	}
}

// docs/design.md §4: an executor that does not read is not waited for with any amount of data.
func TestExecutorDoesNotRead(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	api := mesosv1.WrapAgent(inproc.NewLive(inproc.Config{}), "", mesosv1.Options{})
	in := newBox()
	port, err := api.Open(t.Context(), "agent", in)
	require.NoError(t, err)
	server := httptest.NewServer(api.Handler(mesosv1.Access{}, http.NotFoundHandler()))
	defer server.Close()
	answer := request(t, "POST", server.URL+executorPath, `{"framework_id":{"value":"f"},"executor_id":{"value":"e"},"type":"SUBSCRIBE","subscribe":{}}`)
	require.Equal(t, http.StatusOK, answer.StatusCode)
	link, sent := <-in.ups, 0
	for err == nil {
		err = port.Send(msg.Envelope{Link: link, Body: msg.ExecutorMessage{Data: make([]byte, 1<<20)}})
		sent++
	}
	require.ErrorIs(t, err, transport.ErrFull)
	require.Less(t, sent, 1000)
	require.NoError(t, port.Close())
}

// docs/frameworks.md §4: an executor must subscribe in time.
func TestExecutorDoesNotSubscribe(t *testing.T) {
	c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{ExecutorRegistration: 100 * time.Millisecond})
	c.launch(msg.ExecutorInfo{ID: "e", Command: idle}, "")
	s := c.update()
	require.Equal(t, msg.TaskFailed, s.State)
	require.Equal(t, msg.ReasonExecutorRegistrationTimeout, s.Reason)
}

// docs/failures.md §8: an executor that was told to end has its grace period, then it is killed.
func TestExecutorLingers(t *testing.T) {
	long.Only(t, "waits for a real grace period")
	c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{})
	c.launch(msg.ExecutorInfo{ID: "e", Command: idle, ShutdownGrace: 2 * time.Second}, "")
	events := c.subscribe("")
	require.NoError(t, c.scheduler.Call(t.Context(), msg.ShutdownExecutor{Executor: msg.ExecutorRef{Agent: c.offer.Agent, Executor: "e"}}))
	for kind := ""; kind != "SHUTDOWN"; {
		kind, _ = event(t, events)
	}
	requireStatus(t, 202, "", request(t, "POST", c.agent+executorPath, c.call("UPDATE", status(`,"state":"TASK_KILLED"`))))
	require.Equal(t, msg.TaskKilled, c.update().State, "it may still tell how its tasks ended")
	require.Equal(t, 9, await[msg.Failure](t, c.scheduler).Status)
}

// docs/frameworks.md §4: what an executor finds around it, with the files that its command names.
func TestExecutorSurroundings(t *testing.T) {
	files := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/run.sh" {
			http.NotFound(w, r)
			return
		}
		_, _ = io.WriteString(w, "env | grep ^MESOS_ | sort; pwd; exit 7")
	}))
	defer files.Close()
	c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{})
	c.launch(msg.ExecutorInfo{ID: "e", Command: &msg.CommandInfo{Value: "./run.sh", Shell: true, URIs: []msg.URI{{Value: files.URL + "/run.sh", Executable: true}}}}, "")
	s := c.update()
	require.Equal(t, msg.TaskFailed, s.State)
	require.Equal(t, "its executor ended: it exited with status 7", s.Message)
	require.Equal(t, 7<<8, await[msg.Failure](t, c.scheduler).Status)
	text, err := os.ReadFile(c.output("e")[0])
	require.NoError(t, err)
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	dir := strings.TrimPrefix(lines[2], "MESOS_DIRECTORY=")
	current, err := filepath.EvalSymlinks(dir) // pwd prints no links
	require.NoError(t, err)
	require.Regexp(t, "TOKEN=.+", lines[3])
	require.Equal(t, []string{"MESOS_AGENT_ENDPOINT=" + strings.TrimPrefix(c.agent, "http://"), "MESOS_CHECKPOINT=0", "MESOS_DIRECTORY=" + dir, lines[3],
		"MESOS_EXECUTOR_ID=e", "MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD=5secs", "MESOS_FRAMEWORK_ID=" + string(c.scheduler.Subscribed.Framework),
		"MESOS_SANDBOX=" + dir, "MESOS_SLAVE_ID=" + string(c.offer.Agent), current}, lines)
}

// An executor whose files cannot be fetched, or that is no program, fails its tasks and says why.
func TestExecutorDoesNotStart(t *testing.T) {
	files := httptest.NewServer(http.NotFoundHandler())
	defer files.Close()
	for want, command := range map[string]*msg.CommandInfo{
		"404 Not Found": {Value: "true", URIs: []msg.URI{{Value: files.URL + "/run"}}},
		"no such file":  {Value: "/no/such/program"},
		"user":          {Value: "true", User: "nobody-knows"},
	} {
		t.Run(want, func(t *testing.T) {
			c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{})
			c.launch(msg.ExecutorInfo{ID: "e", Command: command}, "", "")
			for range 2 {
				s := c.update()
				if s.Task == "task-2" && s.State == msg.TaskLost { // it reached the agent after the executor had failed
					require.Equal(t, msg.ReasonExecutorTerminated, s.Reason, s.Message)
					continue
				}
				require.Equal(t, msg.TaskFailed, s.State)
				require.Equal(t, msg.ReasonContainerLaunchFailed, s.Reason)
				require.Contains(t, s.Message, "its executor did not start: cannot run the command: ")
				require.Contains(t, s.Message, want)
			}
		})
	}
}
