package wire

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/proffer-go/proffer/offer/msg"
)

// readHealthCheck reads the fields of a health check, which a client has sent in an encoding.
func readHealthCheck(t *testing.T, content, fields string) (h msg.HealthCheckInfo) {
	text := []byte("{" + fields + "}")
	if content == Protobuf {
		message := dynamicpb.NewMessage(TypeNamed("HealthCheck"))
		require.NoError(t, protojson.Unmarshal(text, message))

		var err error
		text, err = proto.Marshal(message)
		require.NoError(t, err)
	}

	require.NoError(t, DecodeAs(content, "HealthCheck", text, func(o *Object) { HealthCheck(o, &h) }))
	return h
}

// docs/http.md §5
func TestTimeoutsAndFailuresOfHealthChecks(t *testing.T) {
	for _, content := range []string{JSON, Protobuf} {
		for fields, want := range map[string]msg.HealthCheckInfo{
			``:                              {},
			`"timeout_seconds":0`:           {CheckInfo: msg.CheckInfo{Timeout: noTimeout}},
			`"timeout_seconds":0.5`:         {CheckInfo: msg.CheckInfo{Timeout: time.Second / 2}},
			`"timeout_seconds":0.000000001`: {CheckInfo: msg.CheckInfo{Timeout: 1}},
			`"delay_seconds":0`:             {CheckInfo: msg.CheckInfo{Delay: 1}},

			fmt.Sprint(`"consecutive_failures":`, msg.NeverKill): {Failures: msg.NeverKill},
		} {
			got := readHealthCheck(t, content, fields)
			require.Equal(t, want, got, "%s in %s", fields, content)

			text, err := EncodeAs("HealthCheck", nil, Form{Content: content}, func(o *Object) { HealthCheck(o, &got) })
			require.NoError(t, err)

			var back msg.HealthCheckInfo
			require.NoError(t, DecodeAs(content, "HealthCheck", text, func(o *Object) { HealthCheck(o, &back) }))
			require.Equal(t, want, back, "%s in %s", fields, content)
		}
	}
}

// An older peer would read 0 as 1 ns.
func TestNoTimeoutIsNotWrittenAsZero(t *testing.T) {
	h := readHealthCheck(t, JSON, `"timeout_seconds":0`)
	text, err := EncodeAs("HealthCheck", nil, Form{Content: JSON}, func(o *Object) { HealthCheck(o, &h) })
	require.NoError(t, err)
	require.JSONEq(t, `{"timeout_seconds":3153600000}`, string(text))
}
