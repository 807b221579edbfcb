package mesosv1_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

func TestAbandonedSubscriptionIsIgnored(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	client := mesosv1.Client{URL: c.URL}
	call := msg.Subscribe{Framework: msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"web"}}, Session: msg.UUID{1}, Attempt: 2}
	current, err := client.Subscribe(t.Context(), call)
	require.NoError(t, err)
	defer current.Close()
	call.Framework.ID, call.Attempt = current.Subscribed.Framework, 1
	_, err = client.Subscribe(t.Context(), call)
	require.Error(t, err)
	require.NoError(t, current.Call(t.Context(), msg.Revive{}))

	const subscribe = `{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"u","name":"f"}}}`
	requireStatus(t, 400, "32 hexadecimal digits", request(t, "POST", c.URL+path, subscribe, "Proffer-Attempt: 01 1"))
}
