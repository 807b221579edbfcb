//go:build unix

package mesosv1_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// malformed is a request that must be refused.
type malformed struct {
	name    string
	method  string // "": POST
	url     string
	body    []byte
	headers []string
	status  int
}

const maxBody = 4 << 20 // of a call to programs

// wholeState returns all that a master knows, as JSON.
func wholeState(t *testing.T, node *host.MasterNode) string {
	var text []byte
	var err error
	require.NoError(t, node.Do(t.Context(), func(m *master.Machine) { text, err = json.Marshal(m.Snapshot()) }))
	require.NoError(t, err)
	return string(text)
}

// TestMalformedRequests sends calls of every API that have one mistake each. Each gets the status of docs/http.md §3, and
// none changes anything.
func TestMalformedRequests(t *testing.T) {
	long.Only(t, "sends 1,600 requests")
	c := newPrograms(t, mesosv1.Access{}, agent.Timeouts{ExecutorShutdownGrace: tick})
	good := c.goodCalls()
	before, sent, started := wholeState(t, c.node), 0, time.Now()
	send := func(x malformed) {
		sent++
		answer, text := x.send(t)
		if answer.StatusCode != x.status || len(text) == 0 {
			t.Errorf("%s: %s\n%.300q\nis answered %d %s", x.url, x.name, x.body, answer.StatusCode, text)
		}
		if after := wholeState(t, c.node); after != before {
			t.Errorf("%s: %s\n%.300q\nchanges\n%s to\n%s", x.url, x.name, x.body, before, after)
			before = after
		}
	}
	for _, g := range good {
		g.wrongHeaders(send)
		g.wrongTexts(send)
		g.wrongID(t, send)
		g.wrongJSON(t, send)
		g.wrongProtobuf(t, send)
		g.withoutRequired(t, send)
	}
	for _, g := range c.goodLegacy() {
		g.wrongJSON(t, send)
		good = append(good, g)
	}
	t.Logf("%d requests in %v", sent, time.Since(started))
	require.Greater(t, sent, 500)
	for _, g := range good { // so it was the mistake that was refused
		tries := []malformed{g.with("as it should be", typeJSON, []byte(g.text))}
		if g.message != "" {
			tries = append(tries, g.with("as it should be", typeProtobuf, g.binary(t)))
		}
		for _, x := range tries {
			answer, text := x.send(t)
			require.Equal(t, 2, answer.StatusCode/100, "%s %s: %s", g.url, g.text, text)
		}
	}
}

// send returns the answer with its first bytes: the answer to a good call may have no end.
func (x malformed) send(t *testing.T) (*http.Response, string) {
	r, err := http.NewRequestWithContext(t.Context(), x.method, x.url, bytes.NewReader(x.body))
	require.NoError(t, err)
	for _, h := range x.headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Del(name)
		if value != "" {
			r.Header.Set(name, value)
		}
	}
	answer, err := http.DefaultClient.Do(r)
	require.NoError(t, err, x.name)
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusOK {
		return answer, ""
	}
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return answer, string(text)
}

// with is the call with another body.
func (g *goodCall) with(name, content string, body []byte, headers ...string) malformed {
	headers = append(append([]string{"Content-Type: " + content}, g.headers...), headers...)
	return malformed{name, http.MethodPost, g.url, body, headers, http.StatusBadRequest}
}

// binary is the call in protobuf.
func (g *goodCall) binary(t *testing.T) []byte {
	m, err := parsed(g.message, []byte(g.text))
	require.NoError(t, err)
	b, err := proto.Marshal(m)
	require.NoError(t, err)
	return b
}

func (g *goodCall) wrongHeaders(send func(malformed)) {
	answered := g.message == "master.Call" || strings.Contains(g.text, `"SUBSCRIBE"`)
	for _, x := range []struct {
		header string
		status int
	}{
		{"Content-Type: ", 400}, {"Content-Type: text/plain", 415}, {"Content-Type: application/", 415}, {"Content-Type: application/recordio", 415},
		{"Content-Type: application/x-protobuf", 400}, {"Content-Encoding: br", 415}, {"Content-Encoding: gzip", 400},
		{"Accept: text/html", 406}, {"Accept: application/json;q=0", 406}, {"Mesos-Stream-Id: x", 400}, {"Mesos-Stream-Id: ", 400},
	} {
		if strings.HasPrefix(x.header, "Accept") && !answered || strings.HasPrefix(x.header, "Mesos") && g.headers == nil {
			continue // the header does not matter
		}
		bad := g.with(x.header, typeJSON, []byte(g.text), x.header)
		bad.status = x.status
		send(bad)
	}
	for _, method := range []string{"GET", "PUT", "DELETE", "PATCH", "OPTIONS"} {
		bad := g.with(method, typeJSON, []byte(g.text))
		bad.method, bad.status = method, http.StatusMethodNotAllowed
		send(bad)
	}
}

// wrongID sends the call for an unknown framework. For an operator it names an unknown agent.
func (g *goodCall) wrongID(t *testing.T, send func(malformed)) {
	field := `"framework_id":{"value":"`
	if g.message == "master.Call" {
		field = `"agent_id":{"value":"`
	}
	other := *g
	if other.text = strings.Replace(g.text, field, field+"x", 1); other.text == g.text {
		return
	}
	for content, body := range map[string][]byte{typeJSON: []byte(other.text), typeProtobuf: other.binary(t)} {
		bad := g.with("unknown id", content, body)
		if g.message == "executor.Call" {
			bad.status = http.StatusForbidden
		}
		send(bad)
	}
}

// wrongTexts sends what is no call at all, or too large.
func (g *goodCall) wrongTexts(send func(malformed)) {
	for _, text := range []string{
		"null", "[]", `"x"`, "7", "{}", g.text + "x", "\xff" + g.text, strings.Replace(g.text, `"type":"`, `"type":"X`, 1), strings.Repeat("[", 1_000_000),
		`{"a":` + strings.Repeat(`{"a":`, 20_000) + "1" + strings.Repeat("}", 20_001), "{" + strings.Repeat(`"a":1,`, 20_000) + g.text[1:],
	} {
		send(g.with("another text", typeJSON, []byte(text)))
	}
	long := strings.Repeat(" ", maxBody+1)
	for _, bad := range []malformed{
		g.with("too long", typeJSON, []byte(long)), g.with("too long", typeProtobuf, []byte(long)),
		g.with("too long once unpacked", typeJSON, []byte(zipped(long)), "Content-Encoding: gzip"),
	} {
		bad.status = http.StatusRequestEntityTooLarge
		send(bad)
	}
}

// wrongJSON cuts the text at many places, and puts a value of another type, and a second one for the same name, at every place.
func (g *goodCall) wrongJSON(t *testing.T, send func(malformed)) {
	const cuts = 15
	for i := range cuts {
		send(g.with("cut off", typeJSON, []byte(g.text[:len(g.text)*i/cuts])))
	}
	var call any
	require.NoError(t, json.Unmarshal([]byte(g.text), &call))
	write := func(name string) {
		text, err := json.Marshal(call)
		require.NoError(t, err)
		send(g.with(name, typeJSON, bytes.ReplaceAll(text, []byte(`"~`), []byte(`"`))))
	}
	var visit func(v any, name string, set func(any))
	visit = func(v any, name string, set func(any)) {
		wrong := any(7)
		switch v := v.(type) {
		case map[string]any:
			for key, value := range v {
				visit(value, name+"."+key, func(x any) { v[key] = x })
				v["~"+key] = []any{[]any{}} // comes last, and loses its first letter in write
				write(name + "." + key + " is there again")
				delete(v, "~"+key)
			}
		case []any:
			for i, value := range v {
				visit(value, fmt.Sprintf("%s[%d]", name, i), func(x any) { v[i] = x })
			}
		case float64, bool:
			wrong = "x"
		}
		set(wrong)
		write(name + " has another type")
		set(v)
	}
	visit(call, "", func(x any) { call = x })
}

// wrongProtobuf cuts the message at every third byte, and gives each field within it a type that does not exist.
func (g *goodCall) wrongProtobuf(t *testing.T, send func(malformed)) {
	b := g.binary(t)
	for i := 0; i < len(b); i += 3 {
		send(g.with("cut off", typeProtobuf, b[:i]))
	}
	var visit func(at int, end int, m protoreflect.MessageDescriptor)
	visit = func(at, end int, m protoreflect.MessageDescriptor) {
		for at < end {
			number, kind, tag := protowire.ConsumeTag(b[at:end])
			size := protowire.ConsumeFieldValue(number, kind, b[at+tag:end])
			f := m.Fields().ByNumber(number)
			old := b[at]
			b[at] |= 7
			send(g.with(string(f.FullName())+" has no type", typeProtobuf, bytes.Clone(b)))
			b[at] = old
			at += tag
			if f.Kind() == protoreflect.MessageKind {
				_, length := protowire.ConsumeVarint(b[at:end])
				visit(at+length, at+size, f.Message())
			}
			at += size
		}
	}
	m, err := parsed(g.message, []byte(g.text))
	require.NoError(t, err)
	visit(0, len(b), m.ProtoReflect().Descriptor())
}

// withoutRequired leaves out each field that must be there, in both encodings.
func (g *goodCall) withoutRequired(t *testing.T, send func(malformed)) {
	call, err := parsed(g.message, []byte(g.text))
	require.NoError(t, err)
	var visit func(m protoreflect.Message)
	visit = func(m protoreflect.Message) {
		m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
			if f.Cardinality() == protoreflect.Required || m == call.ProtoReflect() {
				m.Clear(f)
				name := string(f.FullName()) + " is missing"
				text, err := protojson.MarshalOptions{AllowPartial: true, UseProtoNames: true}.Marshal(call)
				require.NoError(t, err)
				send(g.with(name, typeJSON, text))
				b, err := proto.MarshalOptions{AllowPartial: true}.Marshal(call)
				require.NoError(t, err)
				send(g.with(name, typeProtobuf, b))
				m.Set(f, v)
			}
			if f.Enum() != nil && f.Cardinality() == protoreflect.Required {
				m.Set(f, protoreflect.ValueOfEnum(12345))
				b, err := proto.Marshal(call)
				require.NoError(t, err)
				send(g.with(string(f.FullName())+" is unknown", typeProtobuf, b))
				name := string(f.Enum().Values().ByNumber(v.Enum()).Name())
				send(g.with(string(f.FullName())+" is unknown", typeJSON, []byte(strings.Replace(g.text, `"`+name+`"`, `"X"`, 1))))
				m.Set(f, v)
			}
			switch {
			case f.IsMap() || f.Kind() != protoreflect.MessageKind:
			case f.IsList():
				for i := range v.List().Len() {
					visit(v.List().Get(i).Message())
				}
			default:
				visit(v.Message())
			}
			return true
		})
	}
	visit(call.ProtoReflect())
}

// A body that does not come in whole in time is 408, and the end of the connection. It changes nothing, even if the
// part that came is a good call.
func TestSlowBodies(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	c := newCluster(t, "cpus:1", mesosv1.Options{ReadTimeout: 50 * time.Millisecond})
	require.Eventually(t, func() bool { return strings.Contains(wholeState(t, c.node), "cpus") }, waitFor, tick, "the agent registers")
	before := wholeState(t, c.node)
	for at, call := range map[string]string{
		path:      `{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"u","name":"slow","failover_timeout":60}}}`,
		"/api/v1": `{"type":"UPDATE_WEIGHTS","update_weights":{"weight_infos":[{"role":"dev","weight":2}]}}`,
		"/quota":  `{"role":"dev","guarantee":[{"name":"cpus","type":"SCALAR","scalar":{"value":1}}]}`,
	} {
		for _, body := range []string{
			"Content-Length: 1000\r\n\r\n" + call,
			fmt.Sprintf("Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n", len(call), call),
		} {
			t.Run(at, func(t *testing.T) {
				conn, err := net.Dial("tcp", c.Listener.Addr().String())
				require.NoError(t, err)
				defer conn.Close()
				require.NoError(t, conn.SetDeadline(time.Now().Add(waitFor)))
				_, err = fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n%s", at, body)
				require.NoError(t, err)
				answer, err := io.ReadAll(conn)
				require.NoError(t, err)
				require.True(t, strings.HasPrefix(string(answer), "HTTP/1.1 408 "), "%s", answer)
				require.Equal(t, before, wholeState(t, c.node))
			})
		}
	}
}
