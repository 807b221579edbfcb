package wire

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/sampletest"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/sessiontest"
)

// sample draws a message of a kind.
func sample(t *rapid.T, k kind, full bool) msg.Message {
	v := reflect.New(k.message).Elem()
	sampletest.Fill(t, v, full)
	switch m := v.Addr().Interface().(type) {
	case *msg.Subscribe:
		m.Framework.Capabilities.MultiRole = true
	case *msg.UpdateFramework:
		m.Framework.Capabilities.MultiRole = true
	}
	return v.Interface().(msg.Message)
}

// forms are all that a master writes in.
var forms = []Form{{}, {Master: &Address{}}, {Master: &Address{}, MultiRole: true, Refinement: true, Extended: true}, {Master: &Address{}, Refinement: true}}

// apis are the messages of the scheduler API by the name of their type.
var apis = map[string]map[string]kind{"scheduler.Call": calls, "scheduler.Event": events}

// eachKind runs f for each kind of message in each encoding.
func eachKind(t *testing.T, f func(t *rapid.T, w wire, k kind)) {
	for api, kinds := range apis {
		for _, name := range slices.Sorted(maps.Keys(kinds)) {
			for _, content := range []string{JSON, Protobuf} {
				if k := kinds[name]; k.message != nil {
					t.Run(content+" "+api+" "+name, func(t *testing.T) {
						rapid.Check(t, func(t *rapid.T) { f(t, wire{content, api}, k) })
					})
				}
			}
		}
	}
}

// wire is a type of messages in an encoding.
type wire struct{ content, api string }

func (w wire) encode(how Form, m msg.Message) ([]byte, error) {
	how.Content = w.content
	return EncodeAs(w.api, nil, how, func(o *Object) { o.tagged(apis[w.api], m) })
}

func (w wire) decode(b []byte) (m msg.Message, err error) {
	err = DecodeAs(w.content, w.api, b, func(o *Object) { _, m = o.tagged(apis[w.api], nil) })
	return m, err
}

// What is written is read again, and gives the same text.
func TestRoundTrip(t *testing.T) {
	eachKind(t, func(t *rapid.T, w wire, k kind) {
		how := rapid.SampledFrom(forms).Draw(t, "form")
		text, err := w.encode(how, sample(t, k, false))
		require.NoError(t, err)
		back, err := w.decode(text)
		require.NoError(t, err, "%q", text)
		again, err := w.encode(how, back)
		require.NoError(t, err)
		require.Equal(t, string(text), string(again))
		if w.content == JSON {
			require.NotContains(t, string(text), "\n")
		}
	})
}

// notOnTheWire are fields that the API has no place for, or not beside the others of the message.
var notOnTheWire = []string{"ExecutorRef.Framework", "MasterInfo.Node", "Filters.Refuse", "Filters.None",
	"CheckInfo.Command", "CheckInfo.HTTP", "CheckStatus.ExitCode", "CheckStatus.Connected", "Error.Code", "Error.Detail",
	"Subscribe.Session", "Subscribe.Attempt", "Subscribe.WantsStanding", "Subscribe.KeepsAttributes", "Subscribed.AnswersUpdates", "UpdateFramework.WantsAnswer"}

// Every field of a message that the API has a place for arrives.
func TestEveryFieldArrives(t *testing.T) {
	eachKind(t, func(t *rapid.T, w wire, k kind) {
		text, err := w.encode(forms[2], sample(t, k, true))
		require.NoError(t, err)
		back, err := w.decode(text)
		require.NoError(t, err, "%q", text)
		require.Empty(t, missing(reflect.ValueOf(back)), "%q", text)
	})
}

// missing lists fields of v that are zero.
func missing(v reflect.Value) []string {
	var list []string
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return missing(v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			list = append(list, missing(v.Index(i))...)
		}
	case reflect.Struct:
		if !strings.HasSuffix(v.Type().PkgPath(), "offer/msg") {
			return nil
		}
		for i := range v.NumField() {
			name := v.Type().Name() + "." + v.Type().Field(i).Name
			if slices.Contains(notOnTheWire, name) {
				continue
			}
			if f := v.Field(i); f.IsZero() {
				list = append(list, name)
			} else {
				list = append(list, missing(f)...)
			}
		}
	}
	return list
}

// The rules of docs/http.md §5, mesosv1/clients.md for what is read: each text is a call, and what is read of it as it is written.
func TestReadsLeniently(t *testing.T) {
	for _, c := range []struct{ rule, text, want string }{
		{"null is unset", `{"framework_id":null,"type":"ACCEPT","accept":{"offer_ids":[{"value":"o"}],"operations":null,"filters":null}}`,
			`{"type":"ACCEPT","accept":{"offer_ids":[{"value":"o"}]}}`},
		{"null in a list", `{"type":"DECLINE","decline":{"offer_ids":[null,{"value":"o"}]}}`, `{"type":"DECLINE","decline":{"offer_ids":[{"value":"o"}]}}`},
		{"unknown fields, also in another spelling", `{"type":"REVIVE","x":{"y":[1]},"frameworkId":{"value":"f"},"revive":{"Roles":["r"]}}`, `{"type":"REVIVE","revive":{}}`},
		{"a single object is a list", `{"type":"DECLINE","decline":{"offer_ids":{"value":"o"}}}`, `{"type":"DECLINE","decline":{"offer_ids":[{"value":"o"}]}}`},
		{"numbers in strings", `{"type":"KILL","kill":{"task_id":{"value":"t"},"kill_policy":{"grace_period":{"nanoseconds":"5000000000"}}}}`,
			`{"type":"KILL","kill":{"task_id":{"value":"t"},"kill_policy":{"grace_period":{"nanoseconds":5000000000}}}}`},
		{"doubles for whole numbers", `{"type":"KILL","kill":{"task_id":{"value":"t"},"kill_policy":{"grace_period":{"nanoseconds":5e9}}}}`,
			`{"type":"KILL","kill":{"task_id":{"value":"t"},"kill_policy":{"grace_period":{"nanoseconds":5000000000}}}}`},
		{"64 bits are exact", `{"type":"KILL","kill":{"task_id":{"value":"t"},"kill_policy":{"grace_period":{"nanoseconds":9007199254740993}}}}`,
			`{"type":"KILL","kill":{"task_id":{"value":"t"},"kill_policy":{"grace_period":{"nanoseconds":9007199254740993}}}}`},
		{"the last of duplicates counts", `{"type":"KILL","type":"REVIVE"}`, `{"type":"REVIVE","revive":{}}`},
		{"an empty framework id is none", `{"framework_id":{"value":""},"type":"TEARDOWN"}`, `{"type":"TEARDOWN"}`},
		{"negative filters are the default", `{"type":"DECLINE","decline":{"filters":{"refuse_seconds":-1}}}`, `{"type":"DECLINE","decline":{}}`},
		{"a filter of 0 is none", `{"type":"DECLINE","decline":{"filters":{"refuse_seconds":0}}}`, `{"type":"DECLINE","decline":{"filters":{"refuse_seconds":0.0}}}`},
		{"a filter without end", `{"type":"DECLINE","decline":{"filters":{"refuse_seconds":"Infinity"}}}`, `{"type":"DECLINE","decline":{"filters":{"refuse_seconds":9223372036.854775807}}}`},
		{"an operation that nobody knows", `{"type":"ACCEPT","accept":{"operations":[{"type":"DANCE"}]}}`, `{"type":"ACCEPT","accept":{"operations":[{}]}}`},
		{"a disk operation", `{"type":"ACCEPT","accept":{"operations":[{"type":"CREATE_DISK","id":{"value":"i"}}]}}`, `{"type":"ACCEPT","accept":{"operations":[{"type":"CREATE_DISK","id":{"value":"i"}}]}}`},
		{"escapes", `{"type":"REVIVE","revive":{"roles":["\u00e9\n"]}}`, `{"type":"REVIVE","revive":{"roles":["é\n"]}}`},
		{"shell is true where it is unset, and truth may be a string",
			`{"type":"ACCEPT","accept":{"operations":[{"type":"LAUNCH","launch":{"task_infos":[{"name":"","task_id":{"value":"t"},"agent_id":{"value":"a"},"command":{},"executor":{"executor_id":{"value":"e"},"command":{"shell":"false"}}}]}}]}}`,
			`{"type":"ACCEPT","accept":{"operations":[{"type":"LAUNCH","launch":{"task_infos":[{"name":"","task_id":{"value":"t"},"agent_id":{"value":"a"},"executor":{"executor_id":{"value":"e"},"type":"CUSTOM","command":{"shell":false}},"command":{"shell":true}}]}}]}}`},
	} {
		t.Run(c.rule, func(t *testing.T) {
			got, err := DecodeCall(JSON, []byte(c.text))
			require.NoError(t, err)
			text, err := EncodeCall(JSON, got.Framework, got.Body)
			require.NoError(t, err)
			require.Equal(t, c.want, string(text))
		})
	}
}

func TestRefusesToRead(t *testing.T) {
	deep := strings.Repeat("[", 20_000)
	for text, want := range map[string]string{
		``:                                       "not JSON",
		`{"type":"TEARDOWN"`:                     "not JSON",
		`{"type":"TEARDOWN"} x`:                  "not JSON",
		deep:                                     "nested more than",
		"{\"type\":\"\xff\"}":                    "not UTF-8",
		`[]`:                                     "an object is expected",
		`{}`:                                     `"type" is missing`,
		`{"type":1}`:                             "type: a string is expected, not 1",
		`{"type":"teardown"}`:                    "is not one of ACCEPT",
		`{"type":"ACCEPT"}`:                      `"accept" is missing`,
		`{"type":"KILL","kill":{}}`:              `kill: the field "task_id" is missing`,
		`{"type":"KILL","kill":{"task_id":"t"}}`: "kill.task_id: an object is expected",
		`{"type":"DECLINE","decline":{"offer_ids":[{"value":"a"},{}]}}`:                                         `decline.offer_ids[1]: the field "value" is missing`,
		`{"type":"DECLINE","decline":{"offer_ids":"a"}}`:                                                        "decline.offer_ids: a list is expected",
		`{"type":"DECLINE","decline":{"filters":{"refuse_seconds":"5secs"}}}`:                                   "refuse_seconds: a number is expected",
		`{"type":"ACKNOWLEDGE","acknowledge":{"agent_id":{"value":"a"},"task_id":{"value":"t"},"uuid":"AAAA"}}`: "acknowledge.uuid: 3 bytes",
		`{"type":"ACKNOWLEDGE","acknowledge":{"agent_id":{"value":"a"},"task_id":{"value":"t"},"uuid":"-_-_"}}`: "acknowledge.uuid: illegal base64",
		`{"type":"REVIVE","revive":{"roles":[1]}}`:                                                              "revive.roles[0]: a string is expected",
		`{` + strings.Repeat(`"a":0,`, maxMembers) + `"type":"REVIVE"}`:                                         "more than 10000 fields",
	} {
		_, err := DecodeCall(JSON, []byte(text))
		require.ErrorIs(t, err, ErrMalformed, "%.80s", text)
		require.ErrorContains(t, err, want, "%.80s", text)
	}
}

// JSON cannot hold all that a command line can. A client must not run another command instead.
func TestRefusesToWrite(t *testing.T) {
	launch := func(c msg.CommandInfo) msg.Message {
		return msg.Accept{Operations: []msg.Operation{msg.Launch(msg.TaskInfo{ID: "t", Agent: "a", Command: &c})}}
	}
	for want, call := range map[string]msg.Message{
		`command.value: "\xff" is not UTF-8`:         launch(msg.CommandInfo{Value: "\xff"}),
		`command.arguments: "a\xff" is not UTF-8`:    launch(msg.CommandInfo{Value: "cat", Arguments: []string{"cat", "a\xff"}}),
		`revive.roles: "\xff" is not UTF-8`:          msg.Revive{Roles: []role.Name{"\xff"}},
		`environment.variables[0].value: "\xff" is `: launch(msg.CommandInfo{Value: "cat", Env: []msg.EnvVar{{Name: "A", Value: "\xff"}}}),
	} {
		_, err := EncodeCall(JSON, "F", call)
		require.ErrorIs(t, err, ErrMalformed)
		require.ErrorContains(t, err, want)
	}
}

// The calls of docs/http.md §4 are read whole: written again, they have the fields that they had.
func TestWorkedCalls(t *testing.T) {
	for _, text := range workedPayloads(t, "Scheduler", `{"framework_id":{"value":"M-0000"},"type"`, `{"type":"SUBSCRIBE",`) {
		c, err := DecodeCall(JSON, []byte(text))
		require.NoError(t, err, text)
		require.NoError(t, c.Refusal)
		again, err := EncodeCall(JSON, c.Framework, c.Body)
		require.NoError(t, err)
		requireContains(t, text, string(again))
	}
}

// The events of docs/http.md §4 are what a master writes, but for what it adds.
func TestWorkedEvents(t *testing.T) {
	for _, text := range workedPayloads(t, "Scheduler", `{"type":"SUBSCRIBED"`, `{"type":"HEARTBEAT"`, `{"type":"OFFERS"`, `{"type":"UPDATE"`, `{"type":"ERROR"`) {
		m, err := DecodeEvent(JSON, []byte(text))
		require.NoError(t, err, text)
		again, err := EncodeEvent(Form{MultiRole: true, Refinement: true, Master: &Address{Hostname: "m2", IP: "10.0.0.2", Port: 5050}}, m)
		require.NoError(t, err)
		requireContains(t, text, string(again))
	}
}

func workedPayloads(t *testing.T, section string, begins ...string) []string {
	return sessiontest.Payloads(t, "../../testdata/sessions.md", section, begins...)
}

// requireContains requires that got has every field that want has, with its value.
func requireContains(t *testing.T, want, got string) {
	t.Helper()
	var w, g any
	require.NoError(t, json.Unmarshal([]byte(want), &w))
	require.NoError(t, json.Unmarshal([]byte(got), &g))
	require.Empty(t, lacking("", w, g), "want %s\ngot  %s", want, got)
}

func lacking(where string, want, got any) string {
	switch w := want.(type) {
	case map[string]any:
		g, _ := got.(map[string]any)
		for _, k := range slices.Sorted(maps.Keys(w)) {
			if s := lacking(where+"."+k, w[k], g[k]); s != "" {
				return s
			}
		}
		return ""
	case []any:
		g, _ := got.([]any)
		if len(g) != len(w) {
			return where
		}
		for i := range w {
			if s := lacking(fmt.Sprintf("%s[%d]", where, i), w[i], g[i]); s != "" {
				return s
			}
		}
		return ""
	}
	if want != got {
		return fmt.Sprintf("%s is %v, not %v", where, got, want)
	}
	return ""
}

// Frameworks get the forms that they understand (mesosv1/clients.md).
func TestOffersInEachForm(t *testing.T) {
	r := resource.MustParse("cpus:1;mem(web):2")
	m := msg.Offers{Offers: []msg.Offer{{ID: "o", Framework: "f", Role: "web", Agent: "a", Hostname: "h", Resources: r}}}
	for _, c := range []struct {
		how      Form
		want, no []string
	}{
		{Form{}, []string{`"role":"*"`, `"role":"web"`}, []string{"allocation_info", "reservations"}},
		{Form{MultiRole: true}, []string{`"role":"*"`, `"allocation_info":{"role":"web"},"resources"`, `"allocation_info":{"role":"web"}}`}, []string{"reservations"}},
		{Form{Refinement: true}, []string{`"reservations":[{"type":"STATIC","role":"web"}]`}, []string{"allocation_info", `"role":"*"`}},
	} {
		c.how.Master = &Address{}
		text, err := EncodeEvent(c.how, m)
		require.NoError(t, err)
		for _, part := range c.want {
			require.Contains(t, string(text), part)
		}
		for _, part := range c.no {
			require.NotContains(t, string(text), part)
		}
		back, err := DecodeEvent(JSON, text)
		require.NoError(t, err)
		require.Equal(t, r.String(), back.(msg.Offers).Offers[0].Resources.String())
	}
}

// The field for the roles depends on MULTI_ROLE; a wrong one is told on the stream, not by the status.
func TestRolesOfFrameworks(t *testing.T) {
	for fields, want := range map[string][]role.Name{
		``:               {"*"},
		`,"role":"a"`:    {"a"},
		`,"roles":["a"]`: nil,
		`,"roles":["a","b"],"capabilities":[{"type":"MULTI_ROLE"},{"type":"NEW"}]`: {"a", "b"},
		`,"role":"a","capabilities":[{"type":"MULTI_ROLE"}]`:                       nil,
	} {
		c, err := DecodeCall(JSON, []byte(`{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"u","name":"n"`+fields+`}}}`))
		require.NoError(t, err)
		if want == nil {
			require.ErrorIs(t, c.Refusal, errRoles)
			continue
		}
		require.NoError(t, c.Refusal)
		require.Equal(t, want, c.Body.(msg.Subscribe).Framework.Roles)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"framework_id":{"value":"f"},"type":"ACCEPT","accept":{"offer_ids":[{"value":"o"}],"operations":[{"type":"LAUNCH","launch":{"task_infos":[{"name":"","task_id":{"value":"t"},"agent_id":{"value":"a"},"limits":{"cpus":{"value":"Infinity"}}}]}}]}}`))
	f.Add([]byte(`{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"u","name":"n","failover_timeout":1e9}}}`))
	f.Fuzz(func(t *testing.T, b []byte) { requireStable(t, JSON, b) })
}

// requireStable requires that what can be read and written stays the same.
func requireStable(t *testing.T, content string, b []byte) {
	for api := range apis {
		w := wire{content, api}
		m, err := w.decode(b)
		if err != nil || m == nil {
			continue
		}
		text, err := w.encode(Form{}, m)
		if err != nil {
			continue
		}
		m, err = w.decode(text)
		require.NoError(t, err, "%q", text)
		again, err := w.encode(Form{}, m)
		require.NoError(t, err)
		require.Equal(t, string(text), string(again))
	}
}

// docs/http.md §5: UPDATE_FRAMEWORK removes what is absent, so a misspelt field is an error.
func TestMisspeltUpdateOfAFramework(t *testing.T) {
	_, err := DecodeCall(JSON, []byte(`{"type":"UPDATE_FRAMEWORK","update_framework":{"framework_info":{"user":"u","name":"n","failover_timeouts":60}}}`))
	require.ErrorContains(t, err, "write failover_timeout")
}

func TestTimeLimitOfAHintArrives(t *testing.T) {
	shapes := []offer.Shape{{Count: 1, TimeLimit: time.Hour}, {Count: 2, Service: true}}
	sent := msg.SetHint{Role: "dev", Hint: &offer.Hint{Shapes: shapes, More: shapes, Unlisted: 5, Uncut: true, CutIfMore: true}}
	for _, content := range []string{JSON, Protobuf} {
		text, err := EncodeCall(content, "F", sent)
		require.NoError(t, err)
		got, err := DecodeCall(content, text)
		require.NoError(t, err)
		require.Equal(t, sent, got.Body)
	}
}
