//go:build unix

package mesosv1_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
	codec "github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// benchCalls are calls of framework f.
var benchCalls = []struct{ name, text string }{
	{"ACCEPT", `{"framework_id":{"value":"f"},"type":"ACCEPT","accept":{"offer_ids":[{"value":"2f9e1c1e-5a0b-4a55-9d0e-1b1d6f5a7c11-O17"}],` +
		`"operations":[{"type":"LAUNCH","launch":{"task_infos":[{"name":"web-1","task_id":{"value":"web-1.7d1f"},"agent_id":{"value":"2f9e1c1e-5a0b-4a55-9d0e-1b1d6f5a7c11-S3"},` +
		`"resources":[{"name":"cpus","type":"SCALAR","scalar":{"value":0.5}},{"name":"mem","type":"SCALAR","scalar":{"value":128}},` +
		`{"name":"ports","type":"RANGES","ranges":{"range":[{"begin":31000,"end":31001}]}}],` +
		`"command":{"shell":true,"value":"./server --port=$PORT"}}]}}],"filters":{"refuse_seconds":5}}}`},
	{"ACKNOWLEDGE", `{"framework_id":{"value":"f"},"type":"ACKNOWLEDGE","acknowledge":{"agent_id":{"value":"2f9e1c1e-5a0b-4a55-9d0e-1b1d6f5a7c11-S3"},` +
		`"task_id":{"value":"web-1.7d1f"},"uuid":"KclKI/nbQPukBlm0U3r6XA=="}}`},
}

// BenchmarkCalls compares the Server, up to the message that the master gets, with a handler that only reads the body.
func BenchmarkCalls(b *testing.B) {
	api := mesosv1.Wrap(inproc.NewLive(inproc.Config{}), mesosv1.Options{})
	in := newBox()
	port, err := api.Open(b.Context(), "master", in)
	require.NoError(b, err)
	served, bare := httptest.NewServer(api), httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.ReadAll(r.Body)
		w.WriteHeader(http.StatusAccepted)
	}))
	defer bare.Close()
	defer served.Close()
	defer port.Close()
	answer, err := http.Post(served.URL+path, typeJSON, strings.NewReader(subscribe))
	require.NoError(b, err)
	defer answer.Body.Close()
	require.NoError(b, port.Send(msg.Envelope{Link: <-in.ups, Body: msg.Subscribed{Framework: "f"}}))
	for _, call := range benchCalls {
		m, err := parsed("scheduler.Call", []byte(call.text))
		require.NoError(b, err)
		binary, err := proto.Marshal(m)
		require.NoError(b, err)
		for _, x := range []struct{ name, content, body string }{{"JSON", typeJSON, call.text}, {"protobuf", typeProtobuf, string(binary)}} {
			request := fmt.Sprintf("POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: %s\r\nMesos-Stream-Id: %s\r\nContent-Length: %d\r\n\r\n%s",
				path, x.content, answer.Header.Get("Mesos-Stream-Id"), len(x.body), x.body)
			b.Run(call.name+"/"+x.name+"/bare", func(b *testing.B) { benchRequest(b, bare, request) })
			b.Run(call.name+"/"+x.name+"/served", func(b *testing.B) { benchRequest(b, served, request) })
		}
	}
}

// benchRequest repeats a request on several connections that stay open. Clients do as little as possible: they use the same cores.
func benchRequest(b *testing.B, s *httptest.Server, request string) {
	b.SetParallelism(4)
	b.ReportAllocs()
	before := cpuTime()
	b.RunParallel(func(next *testing.PB) {
		conn, err := net.Dial("tcp", s.Listener.Addr().String())
		if err != nil {
			b.Error(err)
			return
		}
		defer conn.Close()
		answers := bufio.NewReader(conn)
		for next.Next() {
			_, _ = io.WriteString(conn, request)
			line, err := answers.ReadString('\n')
			if err != nil || !strings.Contains(line, " 202 ") {
				b.Error(line, err)
				return
			}
			for len(line) > len("\r\n") && err == nil {
				line, err = answers.ReadString('\n')
			}
		}
	})
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "calls/s")
	b.ReportMetric((cpuTime()-before).Seconds()*1e6/float64(b.N), "cpu-µs/op")
}

// cpuTime is what this program has used of all cores. Unlike the time on the clock it is about the same on a busy machine.
func cpuTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // cannot fail
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// BenchmarkState measures the answer to GET_STATE with 20,000 tasks, as proffer ps asks for it.
func BenchmarkState(b *testing.B) {
	const id = "0e5c1a52-7b1f-4b6e-9d5c-1f2e3d4c5b6a-"
	var state master.StateResult
	for n := range 20_000 {
		t := master.TaskReport{Framework: id + "0001", Agent: id + "S1", ID: msg.TaskID(fmt.Sprint("task-", n)), Name: "train", Role: "lab", Executor: "e",
			Resources: resource.MustParse("cpus:1;mem:128"), State: msg.TaskRunning, Launched: 1.8e18, User: "ann"}
		t.Forwarded = msg.TaskStatus{Task: t.ID, State: t.State, Source: msg.SourceExecutor, Agent: t.Agent, Executor: "e", Container: id, UUID: msg.UUID{1}, Time: 1.8e18}
		state.Tasks.Tasks = append(state.Tasks.Tasks, t)
	}
	call, err := codec.CallOf(msg.GetState{})
	require.NoError(b, err)
	for _, content := range []string{codec.JSON, codec.Protobuf} {
		form := codec.Form{Content: content, MultiRole: true, Operator: true, Master: &codec.Address{}}
		text, err := call.EncodeAnswer(form, state)
		require.NoError(b, err)
		b.Run("write "+content[12:], func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				_, err = call.EncodeAnswer(form, state)
				require.NoError(b, err)
			}
		})
		b.Run("read "+content[12:], func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				_, err = call.DecodeAnswer(content, text)
				require.NoError(b, err)
			}
		})
	}
}
