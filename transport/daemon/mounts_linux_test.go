package daemon_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/isolate"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// A task has left a bind mount of a data set in its sandbox.
func TestTemporaryClusterDeletesNoMountedFiles(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	dataSet, temporary := t.TempDir(), t.TempDir()
	rows := filepath.Join(dataSet, "rows")
	require.NoError(t, os.WriteFile(rows, nil, 0o600))
	t.Setenv("TMPDIR", temporary)

	d, err := daemon.StartLocal(t.Context(), daemon.LocalConfig{Worker: daemon.Worker{Resources: small}})
	require.NoError(t, err)
	defer d.Stop(t.Context())
	require.Equal(t, msg.TaskFinished, runTask(t, &mesosv1.Client{URL: d.Status().URL}, "nobody", "mkdir input").State)

	points, err := filepath.Glob(filepath.Join(temporary, "*/agent-1/frameworks/*/executors/t/runs/*/input"))
	require.NoError(t, err)
	require.Len(t, points, 1)
	isolate.BindMount(t, dataSet, points[0])

	require.ErrorContains(t, d.Stop(t.Context()), points[0]+`" is a mount point`)
	require.FileExists(t, rows)
}

func TestMountDiskWithTheWorkDirectoryIsRefused(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	root := t.TempDir()
	isolate.BindMount(t, root, root)
	t.Setenv("TMPDIR", root)

	disk := `[{"name":"disk","type":"SCALAR","scalar":{"value":10},"disk":{"source":{"type":"MOUNT","mount":{"root":"` + root + `"}}}}]`
	stored := daemon.Worker{Resources: disk, WorkDir: filepath.Join(root, "proffer")}

	_, err := daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: []string{"127.0.0.1:1"}, NoLimits: true, Worker: stored})
	require.ErrorContains(t, err, "Resources: the MOUNT disk")

	for _, w := range []daemon.Worker{stored, {Resources: disk}} {
		_, err = daemon.StartLocal(t.Context(), daemon.LocalConfig{Worker: w})
		require.ErrorContains(t, err, "Resources: the MOUNT disk")
	}
}
