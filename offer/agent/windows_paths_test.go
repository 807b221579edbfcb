package agent_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/reservation"
)

func TestSandboxNamesAreEscapedOnlyOnWindows(t *testing.T) {
	for workDir, want := range map[string]string{`C:\work`: "email%3Asend", "/work": "email:send"} {
		r := registered(t, func(c *agent.Config) { c.WorkDir = workDir })
		launch := run(true, "t1")
		launch.Executor.ID = "email:send"
		r.master(launch)

		require.Len(t, r.last.Starts, 1)
		require.Contains(t, r.last.Starts[0].Directory, "/executors/"+want+"/runs/")
	}
}

func TestBackslashSeparatesContainerPathsOnlyOnWindows(t *testing.T) {
	for workDir, want := range map[string]string{`C:\work`: "/db/data", "/work": `/db\data`} {
		r := running(t, func(c *agent.Config) { c.WorkDir = workDir })
		v := volume("v1", `db\data`, 10)
		r.apply(1, reservation.Create{Volumes: v})
		r.volumeDone(1, "")

		launch := run(false, "t2")
		launch.Tasks[0].Resources = v
		r.master(launch)

		require.Len(t, r.last.Volumes, 1)
		require.Contains(t, r.last.Volumes[0].Path, want)
	}
}
