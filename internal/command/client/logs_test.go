package client

import (
	"context"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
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
