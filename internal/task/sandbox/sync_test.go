//go:build unix

package sandbox

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func replaceSync(t *testing.T, sync func(*os.File) error) {
	was := syncFile
	t.Cleanup(func() { syncFile = was })
	syncFile = sync
}

// An agent does not recreate the directory of a volume, so the directory must be as durable as the record of it.
func TestNewVolumeIsSyncedWithItsParents(t *testing.T) {
	top := t.TempDir()
	volume := filepath.Join(top, "ssd/volumes/roles/db/data")

	var synced []string
	replaceSync(t, func(file *os.File) error {
		require.DirExists(t, volume)
		synced = append(synced, file.Name())
		return file.Sync()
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
	replaceSync(t, func(*os.File) error { return syscall.EIO })
	require.ErrorIs(t, MakeVolume(t.TempDir()), syscall.EIO)

	replaceSync(t, func(*os.File) error { return syscall.EINVAL })
	require.NoError(t, MakeVolume(t.TempDir()), "this file system syncs no directories")
}
