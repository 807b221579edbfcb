package mesosv1_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// docs/http.md §3: a client finds the cause without the text. From commit 2750338d it gets only the text.
func TestRefusalsHaveACause(t *testing.T) {
	var refusal error
	c := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(context.Context, string, msg.OperatorCall) (master.Result, error) { return nil, refusal }})

	for _, x := range []struct {
		path  string
		err   error
		cause string
	}{
		{"/api/v1", master.ErrBusy, "BUSY"},
		{"/api/v1", master.ErrFull, "FULL"},
		{"/api/v1", master.ErrResigned, ""}, // the call may have taken effect
		{"/nothing", nil, "NO_SUCH_PATH"},
	} {
		refusal = x.err
		call := strings.NewReader(`{"type":"DEACTIVATE_AGENT","deactivate_agent":{"agent_id":{"value":"a"}}}`)
		answer, err := http.Post(c.URL+x.path, "application/json", call)
		require.NoError(t, err)

		got := httpclient.ReadRefusal(answer)
		assert.Equal(t, x.cause, got.Cause)

		for _, cause := range []string{httpclient.CauseBusy, httpclient.CauseFull, httpclient.CauseNoEffect, httpclient.CauseNoSuchPath} {
			assert.Equal(t, cause == x.cause, (&httpclient.Refusal{Cause: got.Cause}).HasCause(cause), "%s in the header of %v", cause, got)
			assert.Equal(t, cause == x.cause, (&httpclient.Refusal{Text: got.Text}).HasCause(cause), "%s in the text of %v", cause, got)
		}
	}
}
