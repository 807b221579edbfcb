package host_test

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/isolate"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/transport/host"
)

// withRows makes a directory with one file, and returns the file.
func withRows(t *testing.T, dir string) string {
	rows := filepath.Join(dir, "rows")
	require.NoError(t, os.MkdirAll(dir, 0o755))
	require.NoError(t, os.WriteFile(rows, nil, 0o600))
	return rows
}

func destroyVolume(dir string, isMount bool) error {
	return host.Directories{}.Do(agent.Volume{Kind: agent.VolumeRemove, Path: dir, Mount: isMount})
}

func requireEmptyDir(t *testing.T, dir string) {
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, entries)
}

// Go's module cache has read-only directories. Links in a volume are not followed.
func TestDestroyRemovesReadOnlyDirectories(t *testing.T) {
	if !isolate.WithoutRoot(t) {
		return
	}

	for _, isMount := range []bool{false, true} {
		parent, other := t.TempDir(), t.TempDir()
		volume := filepath.Join(parent, "cache")
		withRows(t, filepath.Join(volume, "module/closed"))
		othersRows := withRows(t, other)
		require.NoError(t, os.Symlink(other, filepath.Join(volume, "link")))

		require.NoError(t, os.Chmod(other, 0o750))
		require.NoError(t, os.Chmod(filepath.Join(volume, "module/closed"), 0))
		require.NoError(t, os.Chmod(filepath.Join(volume, "module"), 0o555))
		require.NoError(t, os.Chmod(volume, 0o555))

		require.NoError(t, destroyVolume(volume, isMount))
		if isMount {
			requireEmptyDir(t, volume)
		} else {
			requireEmptyDir(t, parent)
		}

		require.FileExists(t, othersRows)
		info, err := os.Stat(other)
		require.NoError(t, err)
		require.EqualValues(t, 0o750, info.Mode().Perm())
	}
}

// The agent keeps a volume that it could not destroy. Here the volume itself cannot be removed, so its files must stay.
func TestDestroyThatCannotFinishDeletesNothing(t *testing.T) {
	if !isolate.WithoutRoot(t) {
		return
	}

	parent := t.TempDir()
	rows := withRows(t, filepath.Join(parent, "data"))

	require.NoError(t, os.Chmod(parent, 0o500))
	err := destroyVolume(filepath.Dir(rows), false)
	require.NoError(t, os.Chmod(parent, 0o700))

	require.ErrorIs(t, err, os.ErrPermission)
	require.FileExists(t, rows)
}

// One file belongs to another user, so the removal stops halfway. No task may start on the rest.
func TestHalfDestroyedVolumeIsNotLinked(t *testing.T) {
	if !isolate.WithOwnMounts(t) { // only root gets there, and the process can change its user
		return
	}

	const owner = 65534
	work := t.TempDir()
	volume := filepath.Join(work, "volumes/data")
	withRows(t, volume)
	withRows(t, filepath.Join(volume, "of-root"))
	require.NoError(t, os.Chmod(filepath.Dir(work), 0o711))
	for _, dir := range []string{work, filepath.Dir(volume), volume} {
		if err := os.Chown(dir, owner, owner); err != nil {
			t.Skip("needs a second user: ", err)
		}
	}

	require.NoError(t, syscall.Seteuid(owner))
	err := destroyVolume(volume, false)
	require.NoError(t, syscall.Seteuid(0))
	require.ErrorIs(t, err, os.ErrPermission)

	link := agent.Volume{Kind: agent.VolumeLink, Path: filepath.Join(t.TempDir(), "data"), Target: volume}
	require.ErrorContains(t, host.Directories{}.Do(link), "is missing")

	require.NoError(t, destroyVolume(volume, false))
	requireEmptyDir(t, filepath.Dir(volume))
}

// A task has left a bind mount of another volume in its own.
func TestDestroyEntersNoMountPoint(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	for _, isMount := range []bool{false, true} {
		other, volume := t.TempDir(), filepath.Join(t.TempDir(), "eng db")
		othersRows, ownRows := withRows(t, other), withRows(t, volume)
		if isMount {
			isolate.BindMount(t, volume, volume)
		}
		unmount := isolate.BindMount(t, other, filepath.Join(volume, "deep/other"))

		require.ErrorContains(t, destroyVolume(volume, isMount), `deep/other" is a mount point`)
		require.FileExists(t, othersRows)
		require.FileExists(t, ownRows)

		unmount()
		require.NoError(t, destroyVolume(volume, isMount))
		require.NoFileExists(t, ownRows)
	}
}

// A task has left a bind mount of its volume in its sandbox.
func TestSweepEntersNoMountPoint(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	root := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(t.TempDir(), root))
	rows := withRows(t, filepath.Join(root, "volumes/v"))

	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()

		old := leftBehind(t, root, "old", time.Hour)
		unmount := isolate.BindMount(t, filepath.Dir(rows), filepath.Join(old, "sealed"))

		cell, cfg := newCell(t, ctx, false), agentConfig("agent-1")
		cfg.WorkDir = root
		node, err := host.OpenAgent(ctx, cell.nw, cfg, host.Executors{}, host.WithSandboxAge(time.Minute))
		require.NoError(t, err)
		cell.servers.run(func() error { return node.Run(ctx) })

		time.Sleep(2 * time.Minute)
		require.FileExists(t, rows)

		unmount()
		time.Sleep(2 * time.Minute)
		require.NoDirExists(t, old)
		require.FileExists(t, rows)

		stop()
		cell.servers.wg.Wait()
	})
}
