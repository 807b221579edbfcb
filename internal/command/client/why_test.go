package client

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

func TestLastFailureOfAService(t *testing.T) {
	task := func(id msg.TaskID, state msg.TaskState, at offer.Time) taskRow {
		return taskRow{
			ID: id, Name: "zk", State: "failed", Ended: state.Terminal(), Host: "a", Message: "status 1", Framework: "f", FrameworkName: "zk",
			report: &master.TaskReport{State: state, Forwarded: msg.TaskStatus{Time: at}},
		}
	}

	live := task("zk-0", msg.TaskRunning, 1)
	foreign := task("other", msg.TaskFailed, 9)
	foreign.Framework = "g"
	rows := []taskRow{live, task("zk-1", msg.TaskFailed, 3), task("zk-2", msg.TaskFailed, 2), task("zk-3", msg.TaskKilled, 4), foreign}

	require.Regexp(t, `^last failure, at .*: zk-1 failed on a: status 1$`, lastFailure(rows, live, "zk"))
	require.Empty(t, lastFailure(rows, live, "zk-0"), "the id of one task")
	require.Empty(t, lastFailure(rows, rows[1], "zk"), "why lists ended tasks anyway")

	rows[3].report.Forwarded.Healthy = new(false)
	require.Contains(t, lastFailure(rows, live, "zk"), "zk-3", "its health check has killed it")

	live.Run = "zk"
	require.Empty(t, lastFailure(rows, live, "zk"))
}
