package client

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// A new master does not know a waiting run until its scheduler is back.
func TestLogsWaitForARunOverAFailover(t *testing.T) {
	run := master.FrameworkReport{Info: msg.FrameworkInfo{ID: "f", Name: "proffer run job", Roles: []role.Name{"lab"}}}
	waits := master.StateResult{Frameworks: master.FrameworksResult{Frameworks: []master.FrameworkRow{{FrameworkReport: run}}}}
	runs := waits
	runs.Tasks.Tasks = []master.TaskReport{{Framework: "f", ID: "t", Agent: "a", State: msg.TaskRunning}}
	var asked atomic.Int32
	api := mesosv1.Wrap(httplink.New(httplink.Config{}), mesosv1.Options{Ask: func(context.Context, string, msg.OperatorCall) (master.Result, error) {
		return []master.StateResult{waits, {}, runs}[min(asked.Add(1), 3)-1], nil
	}})
	node, err := host.OpenMaster(t.Context(), api, master.Config{})
	require.NoError(t, err)
	defer node.Close()
	server := httptest.NewServer(api)
	defer server.Close()
	o := operator{Call: &cli.Call{Ctx: t.Context()}, master: &mesosv1.Client{URL: server.URL}}
	rows, err := o.awaitTask("f")
	require.NoError(t, err)
	require.Len(t, rows, 1)
	require.Equal(t, msg.TaskID("t"), rows[0].ID)
}

// handlerClient serves requests without a network.
type handlerClient http.HandlerFunc

func (h handlerClient) Do(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h(w, r)
	return w.Result(), nil
}

// A proxy answers 502 when the master stops, and 404 once it has dropped the route. logs -f and drain tell each cause once, and go on.
func TestWatchOutlastsALostRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		proxy := func(w http.ResponseWriter, r *http.Request) {
			switch since := time.Since(began); {
			case since < time.Second || since > time.Hour:
				_, _ = w.Write([]byte(`{"type":"GET_STATE","get_state":{}}`))
			case since < time.Minute:
				w.WriteHeader(http.StatusBadGateway)
			default:
				http.NotFound(w, r)
			}
		}

		var told strings.Builder
		o := operator{
			Call:   &cli.Call{Ctx: t.Context(), Stderr: &told},
			master: &mesosv1.Client{URL: "http://proxy", HTTP: handlerClient(proxy)},
			routes: new(httpclient.Routes),
		}
		require.NoError(t, o.watch(msg.TaskFilter{}, func(master.StateResult) (bool, error) { return time.Since(began) > time.Hour, nil }))
		require.Regexp(t, "^.* 502 .*\n.* 404 .*\n$", told.String())
	})
}
