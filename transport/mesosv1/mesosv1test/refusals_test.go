package mesosv1test_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

const lostLaunch = `{"type":"ACCEPT","framework_id":{"value":"web"},"accept":{"offer_ids":[{"value":"o"}],"operations":[{"type":"LAUNCH",
	"launch":{"task_infos":[{"name":"lost","task_id":{"value":"lost-1"},"agent_id":{"value":"a"},"command":{"value":"httpd"}}]}}]}}`

// postCall makes a call, and returns its status.
func postCall(t *testing.T, c *mesosv1test.Cluster, path, call string) int {
	response, err := c.Client().Post(c.URL()+path, "application/json", strings.NewReader(call))
	if !assert.NoError(t, err) {
		return 0
	}

	response.Body.Close()
	return response.StatusCode
}

// A framework loses a task if it ignores the status of an ACCEPT. Its retries of other calls must not displace that call from the report.
func TestLiveSearchShowsRefusedCalls(t *testing.T) {
	output := inChild(t, time.Minute, func() {
		mesosv1test.CheckSchedulerLive(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
			time.AfterFunc(20*time.Second, func() {
				postCall(t, c, "/api/v1/scheduler", lostLaunch)
				postCall(t, c, "/api/v1/scheduler", "no JSON")
				for range 200 {
					postCall(t, c, "/api/v1/scheduler", `{"type":"REVIVE","framework_id":{"value":"web"}}`)
				}
			})

			startEndless(ctx, c)
			return func() error { return errors.New("lost-1 does not run") }
		}, offertest.WithRuns(1), offertest.WithFaults(""))
	})

	require.Regexp(t, `ACCEPT for lost-1 is refused with 400 Bad Request: ".*SUBSCRIBE first"`, output)
	require.Contains(t, output, "POST /api/v1/scheduler is refused with 400 Bad Request")
	require.Contains(t, output, "REVIVE is refused with 400")
	require.Contains(t, output, "repeated refusals of HTTP calls: 199")
	require.NotContains(t, output, "DECLINE is refused")
}

// Without a leader, the server refuses a call before it reads it.
func TestDumpNamesCallsWithoutALeader(t *testing.T) {
	c := mesosv1test.New(t)
	c.KillLeader()

	scheduler := postCall(t, c, "/api/v1/scheduler", lostLaunch)
	operator := postCall(t, c, "/api/v1", `{"type":"GET_AGENTS"}`)

	var dump string
	c.Do(func(o *offertest.Cluster) { dump = o.Dump() })
	require.Contains(t, dump, fmt.Sprint("ACCEPT for lost-1 is refused with ", scheduler))
	require.Contains(t, dump, fmt.Sprint("GET_AGENTS is refused with ", operator))
}
