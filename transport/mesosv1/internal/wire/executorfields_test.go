package wire

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/msg"
)

// What an executor or its agent writes is read again with every field that the API has a place for.
func TestExecutorMessagesArrive(t *testing.T) {
	for direction, kinds := range map[string]map[string]kind{"call": executorCalls, "event": executorEvents} {
		for _, name := range slices.Sorted(maps.Keys(kinds)) {
			k := kinds[name]
			if k.message == nil {
				continue
			}
			t.Run(direction+name, func(t *testing.T) {
				rapid.Check(t, func(t *rapid.T) {
					m := executorSample(t, k)
					content := rapid.SampledFrom([]string{JSON, Protobuf}).Draw(t, "content")
					again := func(m msg.Message) (msg.Message, string) {
						if direction == "event" {
							text, err := EncodeExecutorEvent(Form{Content: content, Master: &Address{}, MultiRole: true, Refinement: true}, m)
							require.NoError(t, err)
							back, err := DecodeExecutorEvent(content, text)
							require.NoError(t, err)
							return back, string(text)
						}
						c := ExecutorCall{Framework: "f", Executor: "e", Body: m}
						text, err := c.Encode(content)
						require.NoError(t, err)
						c, err = DecodeExecutorCall(content, text)
						require.NoError(t, err)
						return c.Body, string(text)
					}
					back, text := again(m)
					same, second := again(back)
					require.Equal(t, text, second)
					require.Equal(t, back, same)
					require.Empty(t, slices.DeleteFunc(missing(reflect.ValueOf(back)), func(field string) bool {
						return slices.Contains([]string{"AgentInfo.IP", "AgentInfo.TLS", "SubscribeExecutor.Container", "LaunchOnExecutor.Group", "FrameworkInfo.Constraints",
							"Heartbeat.Standing"}, field)
					}), "these fields are lost on the wire: encode each in this package, or list it here if executors do not need it\n%s", text)
				})
			})
		}
	}
}

// The calls and events of docs/http.md §4 are read whole, too.
func TestWorkedExecutorSession(t *testing.T) {
	for _, text := range workedPayloads(t, "Executor", `{"type":"SUBSCRIBE",`, `{"type":"UPDATE"`, `{"type":"MESSAGE"`) {
		c, err := DecodeExecutorCall(JSON, []byte(text))
		require.NoError(t, err, text)
		again, err := c.Encode(JSON)
		require.NoError(t, err)
		requireContains(t, text, string(again))
	}
	for _, text := range workedPayloads(t, "Executor", `{"type":"SUBSCRIBED"`, `{"type":"LAUNCH"`, `{"type":"ACKNOWLEDGED"`, `{"type":"KILL"`, `{"type":"SHUTDOWN"`) {
		m, err := DecodeExecutorEvent(JSON, []byte(text))
		require.NoError(t, err, text)
		again, err := EncodeExecutorEvent(Form{Master: &Address{}, Refinement: true}, m)
		require.NoError(t, err)
		requireContains(t, text, string(again))
	}
}

func executorSample(t *rapid.T, k kind) msg.Message {
	switch m := sample(t, k, true).(type) {
	case msg.LaunchOnExecutor:
		m.Tasks, m.Group = m.Tasks[:1], false
		return m
	case groupLaunch:
		return m.LaunchOnExecutor
	case msg.ExecutorSubscribed:
		m.Framework.Capabilities.MultiRole = true
		return m
	case msg.ExecutorUpdate:
		m.Status.Executor, m.Status.State = "e", msg.TaskRunning
		return m
	default:
		return m
	}
}
