package mesosv1_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/transporttest"
)

const (
	path         = "/api/v1/scheduler"
	executorPath = "/api/v1/executor"
)

// request is a call with headers, as "Name: value" each; Content-Type is JSON unless given.
func request(t *testing.T, method, url, body string, headers ...string) *http.Response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/json")
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Del(name)
		if value != "" {
			r.Header.Set(name, value)
		}
	}
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	answer, err := client.Do(r)
	require.NoError(t, err)
	t.Cleanup(func() { answer.Body.Close() })
	return answer
}

func requireStatus(t *testing.T, status int, why string, answer *http.Response) {
	t.Helper()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	require.Equal(t, status, answer.StatusCode, "%s", text)
	require.Contains(t, string(text), why)
}

func zipped(text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return b.String()
}

const (
	info      = `"framework_info":{"user":"u","name":"n"}`
	subscribe = `{"type":"SUBSCRIBE","subscribe":{` + info + `}}`
	revive    = `{"framework_id":{"value":"f"},"type":"REVIVE"}`
)

// docs/http.md §1, §3
func TestStatuses(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{Body: 4096})
	for _, x := range []struct {
		method, path, body string
		headers            []string
		status             int
		why                string
	}{
		{"GET", "/health", "", nil, 200, ""},
		{"GET", "/master/health", "", nil, 200, ""},
		{"GET", "/version", "", nil, 200, `{"version":"1.12.0"}`},
		{"GET", "/", "", nil, 404, "POST to /api/v1/scheduler"},
		{"GET", "/healthy", "", nil, 404, ""},
		{"POST", path, revive, []string{"Content-Type: application/x-protobuf"}, 400, "not protobuf"},
		{"POST", path, "\x10\x05\x0a\x03\x0a\x01f", []string{"Content-Type: application/x-protobuf"}, 400, `Framework "f" is not known`},
		{"POST", path, revive, []string{"Content-Encoding: br"}, 415, "send gzip or none"},
		{"POST", path, revive, []string{"Content-Encoding: gzip"}, 400, "cannot be read"},
		{"POST", path, strings.Repeat(" ", 5000), nil, 413, "more than 4096 bytes"},
		{"POST", path, zipped(strings.Repeat(" ", 5000)), []string{"Content-Encoding: gzip"}, 413, "more than 4096 bytes"},
		{"POST", path, `{"type":"UNKNOWN"}`, nil, 501, ""},
		{"POST", path, `{"type":"RECONCILE_OPERATIONS","reconcile_operations":{}}`, []string{"Accept: text/html"}, 406, "accept application/json or application/x-protobuf"},
		{"POST", path, subscribe, []string{"Accept: application/json;q=0, text/html"}, 406, ""},
		{"POST", path, `{"framework_id":{"value":"f"},"type":"SUBSCRIBE","subscribe":{` + info + `}}`, nil, 400, "must be the same"},
		{"POST", path, `{"type":"REVIVE"}`, nil, 400, "framework_id is missing"},
		{"POST", path, revive, []string{"Accept: text/html"}, 400, "not known"},
		{"POST", "/master" + path + "/", zipped(revive), []string{"Content-Encoding: gzip", "Content-Type: Application/JSON; charset=utf-8"}, 400, "not known"},
	} {
		t.Run(fmt.Sprint(x.status, x.why), func(t *testing.T) {
			requireStatus(t, x.status, x.why, request(t, x.method, c.URL+x.path, x.body, x.headers...))
		})
	}
}

// A standby sends clients to the leader, or tells them to come again.
func TestStandby(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	leader := ""
	standby := httptest.NewServer(mesosv1.Wrap(inproc.NewLive(inproc.Config{}), mesosv1.Options{Leader: func() string { return leader }}))
	defer standby.Close()
	requireStatus(t, 503, "Try again soon", request(t, "GET", standby.URL+path, ""))
	requireStatus(t, 200, "", request(t, "GET", standby.URL+"/health", ""))
	leader = strings.TrimPrefix(c.URL, "http://")
	answer := request(t, "POST", standby.URL+"/master"+path+"?a=b", revive)
	requireStatus(t, 307, "", answer)
	require.Equal(t, "//"+leader+"/master"+path+"?a=b", answer.Header.Get("Location"))

	client := mesosv1.Client{URL: standby.URL}
	s, err := client.Subscribe(t.Context(), msg.Subscribe{Framework: msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"web"}}})
	require.NoError(t, err)
	defer s.Close()
	require.NoError(t, s.Call(t.Context(), msg.Revive{}))
}

// Each record is one HTTP chunk, and headers and the first records come at once (docs/http.md §4, mesosv1/clients.md).
func TestRecordsAreChunks(t *testing.T) {
	c := newCluster(t, "cpus:1;ports:[1-2,4-5]", mesosv1.Options{})
	conn, err := net.Dial("tcp", strings.TrimPrefix(c.URL, "http://"))
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(waitFor)))
	fmt.Fprintf(conn, "POST %[1]s HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ntransfer-encoding: chunked\r\naccept: %[4]s\r\naccept: %[4]s\r\naccept-encoding: gzip\r\n\r\n%[2]x\r\n%[3]s\r\n0\r\n\r\n",
		path, len(subscribe), subscribe, typeJSON)
	r := bufio.NewReader(conn)
	headers := ""
	for !strings.HasSuffix(headers, "\r\n\r\n") {
		line, err := r.ReadString('\n')
		require.NoError(t, err)
		headers += line
	}
	require.Contains(t, headers, "HTTP/1.1 200")
	require.Contains(t, headers, "Content-Type: application/json\r\n")
	require.Contains(t, headers, "Transfer-Encoding: chunked\r\n")
	require.Contains(t, headers, "Mesos-Stream-Id: ")
	require.NotContains(t, headers, "Content-Length")
	require.NotContains(t, headers, "Content-Encoding")
	for _, want := range []string{`"type":"SUBSCRIBED"`, `"type":"HEARTBEAT"`, `"type":"OFFERS"`} {
		line, err := r.ReadString('\n')
		require.NoError(t, err)
		size, err := strconv.ParseInt(strings.TrimSpace(line), 16, 64)
		require.NoError(t, err)
		chunk := make([]byte, size+2)
		_, err = io.ReadFull(r, chunk)
		require.NoError(t, err)
		length, record, _ := strings.Cut(strings.TrimSuffix(string(chunk), "\r\n"), "\n")
		require.Equal(t, strconv.Itoa(len(record)), length)
		require.Contains(t, record, want)
		require.NotContains(t, record, "QUOTA_V2", "mesos-go does not know this capability, and would end the stream")
	}
}

// docs/http.md §3
func TestStreamIdentity(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	client := mesosv1.Client{URL: c.URL}
	f := msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"web"}, FailoverTimeout: time.Minute}
	first, err := client.Subscribe(t.Context(), msg.Subscribe{Framework: f})
	require.NoError(t, err)
	defer first.Close()
	f.ID = first.Subscribed.Framework
	call := fmt.Sprintf(`{"framework_id":{"value":%q},"type":"REVIVE"}`, f.ID)
	requireStatus(t, 400, "Mesos-Stream-Id is missing", request(t, "POST", c.URL+path, call))
	requireStatus(t, 400, "another instance", request(t, "POST", c.URL+path, call, "Mesos-Stream-Id: x"))
	require.NoError(t, first.Call(t.Context(), msg.Revive{}))

	second, err := client.Subscribe(t.Context(), msg.Subscribe{Framework: f})
	require.NoError(t, err)
	require.Equal(t, f.ID, second.Subscribed.Framework)
	for err = nil; err == nil; {
		_, err = first.Next()
	}
	require.ErrorIs(t, err, mesosv1.ErrSubscription)
	require.ErrorIs(t, err, msg.ErrFailedOver)
	require.NotErrorIs(t, err, msg.ErrFrameworkRemoved)
	require.ErrorContains(t, err, "Framework failed over")
	require.ErrorContains(t, first.Call(t.Context(), msg.Revive{}), "another instance")
	require.NoError(t, second.Call(t.Context(), msg.Revive{}))

	require.NoError(t, second.Close())
	require.Eventually(t, func() bool { return request(t, "POST", c.URL+path, call).StatusCode == 403 }, waitFor, tick)
	third, err := client.Subscribe(t.Context(), msg.Subscribe{Framework: f})
	require.NoError(t, err)
	require.NoError(t, third.Call(t.Context(), msg.Teardown{}))
	for err = nil; err == nil; {
		_, err = third.Next()
	}
	require.ErrorIs(t, err, io.EOF)
	_, err = client.Subscribe(t.Context(), msg.Subscribe{Framework: f})
	require.ErrorContains(t, err, "Framework has been removed")
}

// A subscription beyond Options.Streams is refused until another one ends.
func TestLimitOfStreams(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{Streams: 1})
	first := request(t, "POST", c.URL+path, subscribe)
	require.Equal(t, 200, first.StatusCode)
	requireStatus(t, 503, "subscriptions", request(t, "POST", c.URL+path, subscribe))
	require.NoError(t, first.Body.Close())
	require.Eventually(t, func() bool { return request(t, "POST", c.URL+path, subscribe).StatusCode == 200 }, waitFor, tick)
}

// UPDATE_FRAMEWORK is answered once it took effect.
func TestUpdateFramework(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	client := mesosv1.Client{URL: c.URL}
	f := msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"a"}}
	s, err := client.Subscribe(t.Context(), msg.Subscribe{Framework: f})
	require.NoError(t, err)
	defer s.Close()
	require.Equal(t, role.Name("a"), await[msg.Offers](t, s).Offers[0].Role)
	f.ID, f.Roles = s.Subscribed.Framework, []role.Name{"b"}
	require.NoError(t, s.Call(t.Context(), msg.UpdateFramework{Framework: f}))
	require.Equal(t, role.Name("b"), await[msg.Offers](t, s).Offers[0].Role)
	f.User = "another"
	require.ErrorContains(t, s.Call(t.Context(), msg.UpdateFramework{Framework: f}), "400 Bad Request: master: invalid message: user")
}

// A framework that cannot be taken hears of it on the stream.
func TestRefusedFramework(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	for _, fields := range []string{`,"roles":["a"]`, `,"role":"/"`, `,"failover_timeout":-1`} {
		answer := request(t, "POST", c.URL+path, strings.Replace(subscribe, `"n"`, `"n"`+fields, 1))
		require.Equal(t, []string{"chunked"}, answer.TransferEncoding)
		requireStatus(t, 200, `{"type":"ERROR","error":{"message":`, answer)
	}
}

// The authenticated principal is that of the framework, and nobody else uses its subscription.
func TestPrincipals(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	as := func(name string) *httptest.Server {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			c.api.ServeHTTP(w, r.WithContext(mesosv1.WithPrincipal(r.Context(), name)))
		}))
		t.Cleanup(s.Close)
		return s
	}
	alice, bob := as("alice"), as("bob")
	f := msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"a"}}
	s, err := (&mesosv1.Client{URL: alice.URL}).Subscribe(t.Context(), msg.Subscribe{Framework: f})
	require.NoError(t, err)
	defer s.Close()
	call := fmt.Sprintf(`{"framework_id":{"value":%q},"type":"REVIVE"}`, s.Subscribed.Framework)
	requireStatus(t, 400, "another principal", request(t, "POST", bob.URL+path, call))
	f.Principal = "alice"
	_, err = (&mesosv1.Client{URL: bob.URL}).Subscribe(t.Context(), msg.Subscribe{Framework: f})
	require.ErrorContains(t, err, `"bob" is authenticated`)
	require.NoError(t, s.Call(t.Context(), msg.Revive{}))
}

// box is a master's host of which only the links are of interest.
type box struct {
	ups   chan msg.Link
	downs chan error
}

func newBox() box { return box{make(chan msg.Link, 10), make(chan error, 10)} }

func (b box) Up(l msg.Link, _ msg.Node, _ string) { b.ups <- l }
func (b box) Deliver(msg.Envelope)                {}
func (b box) Down(_ msg.Link, cause error)        { b.downs <- cause }

// A subscriber that does not read is full at some time, then it is hung up.
func TestSlowReader(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	api := mesosv1.Wrap(inproc.NewLive(inproc.Config{}), mesosv1.Options{WriteTimeout: time.Second})
	in := newBox()
	port, err := api.Open(t.Context(), "master", in)
	require.NoError(t, err)
	server := httptest.NewServer(api)
	defer server.Close()
	answer := request(t, "POST", server.URL+path, subscribe)
	require.Equal(t, 200, answer.StatusCode)
	link := <-in.ups
	big := msg.FromExecutor{Executor: msg.ExecutorRef{Agent: "a", Executor: "e"}, Data: make([]byte, 1<<20)}
	for err = nil; err == nil; {
		err = port.Send(msg.Envelope{Link: link, Body: big})
	}
	require.NotErrorIs(t, err, transport.ErrClosed)
	port.Hang(link)
	select {
	case <-in.downs:
	case <-time.After(waitFor):
		t.Fatal("a reader that does not read is still there")
	}
	require.ErrorIs(t, port.Send(msg.Envelope{Link: link, Body: big}), transport.ErrNoLink)
	require.NoError(t, port.Close())
}

// A subscriber that is hung up has limited time for what waits, also where it goes on reading slowly.
func TestSlowReaderIsNotWaitedFor(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	api := mesosv1.Wrap(inproc.NewLive(inproc.Config{}), mesosv1.Options{WriteTimeout: time.Second})
	in := newBox()
	port, err := api.Open(t.Context(), "master", in)
	require.NoError(t, err)
	server := httptest.NewServer(api)
	defer server.Close()
	answer := request(t, "POST", server.URL+path, subscribe)
	link := <-in.ups
	big := msg.FromExecutor{Executor: msg.ExecutorRef{Agent: "a", Executor: "e"}, Data: make([]byte, 1<<20)}
	for err = nil; err == nil; {
		err = port.Send(msg.Envelope{Link: link, Body: big})
	}
	var read atomic.Int32 // MiB
	go func() {           // never too slow for one event
		for ; ; time.Sleep(100 * time.Millisecond) {
			if _, err := io.CopyN(io.Discard, answer.Body, 1<<20); err != nil {
				return
			}
			read.Add(1)
		}
	}()
	port.Hang(link)
	select {
	case <-in.downs:
		require.Less(t, int(read.Load()), 48, "the link ends long before all 64 MiB are read")
	case <-time.After(time.Minute):
		t.Fatal("the link does not end")
	}
	require.NoError(t, port.Close())
}

// Close ends subscriptions and lets no call through; what comes at the same time is answered.
func TestCloseWithCallsUnderWay(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	client := mesosv1.Client{URL: c.URL}
	f := msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"a"}}
	s, err := client.Subscribe(t.Context(), msg.Subscribe{Framework: f})
	require.NoError(t, err)
	f.ID = s.Subscribed.Framework
	ended := make(chan error, 8)
	for i := range cap(ended) {
		go func() {
			var err error
			for err == nil {
				if err = s.Call(context.Background(), msg.Revive{}); i == 0 && err == nil {
					err = s.Call(context.Background(), msg.UpdateFramework{Framework: f})
				}
			}
			ended <- err
		}()
	}
	c.stop()
	for range cap(ended) {
		select {
		case err := <-ended:
			require.ErrorIs(t, err, mesosv1.ErrRefused)
		case <-time.After(waitFor):
			t.Fatal("a call has no answer")
		}
	}
	for err = nil; err == nil; {
		_, err = s.Next()
	}
	require.ErrorIs(t, err, io.EOF)
	requireStatus(t, 503, "", request(t, "POST", c.URL+path, subscribe))
}

// The wrapped transport keeps its promises.
func TestPromises(t *testing.T) {
	transporttest.Run(t, transporttest.Harness{Open: func() transport.Transport {
		return mesosv1.Wrap(inproc.NewLive(inproc.Config{}), mesosv1.Options{})
	}})
}
