//go:build unix

package sandbox

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

func replaceSync(t *testing.T, sync func(string) error) {
	t.Cleanup(func() { dirs.Fsync = (*os.File).Sync })
	dirs.Fsync = func(dir *os.File) error { return sync(dir.Name()) }
}

// An agent does not recreate the directory of a volume, so the directory must be as durable as the record of it.
func TestNewVolumeIsSyncedWithItsParents(t *testing.T) {
	top := t.TempDir()
	volume := filepath.Join(top, "ssd/volumes/roles/db/data")

	var synced []string
	replaceSync(t, func(dir string) error {
		require.DirExists(t, volume)
		synced = append(synced, dir)
		return nil
	})

	for range 2 { // the first agent may have crashed before its sync
		synced = nil
		require.NoError(t, MakeVolume(volume))

		for _, name := range []string{"ssd/volumes/roles/db/data", "ssd/volumes/roles/db", "ssd/volumes/roles", "ssd/volumes", "ssd", "."} {
			require.Contains(t, synced, filepath.Join(top, name))
		}
	}
}

func TestFailedSyncFailsTheVolume(t *testing.T) {
	replaceSync(t, func(string) error { return syscall.EIO })
	require.ErrorIs(t, MakeVolume(t.TempDir()), syscall.EIO)

	replaceSync(t, func(string) error { return syscall.EROFS })
	require.NoError(t, MakeVolume(t.TempDir()), "a read-only disk has nothing to sync")
}
