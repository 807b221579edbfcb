//go:build unix

package setup

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

// initWithSync runs Init, and calls sync in place of each sync of a directory.
func initWithSync(dir string, sync func(dir string) error) error {
	defer func() { dirs.Fsync = (*os.File).Sync }()
	dirs.Fsync = func(file *os.File) error {
		if info, err := file.Stat(); err != nil || !info.IsDir() {
			return err
		}
		return sync(file.Name())
	}

	_, err := Init(dir, Options{Masters: []Address{{"m1", 5050}}, Agents: []Address{{"a1", 5051}}, Admins: []string{"ops"}}, founded)
	return err
}

func TestInitSyncsEachDirectoryAFewTimes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "lab")
	syncs := map[string]int{}
	durable := map[string][]string{}

	require.NoError(t, initWithSync(dir, func(synced string) (err error) {
		syncs[synced]++
		durable[synced], err = filepath.Glob(synced + "/*")
		return err
	}))

	require.NotContains(t, durable[dir], filepath.Join(dir, lockFile))
	require.NoError(t, filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		require.Contains(t, durable[filepath.Dir(path)], path)
		require.LessOrEqual(t, syncs[path], 3, path)
		return err
	}))
}

func TestInitWritesNoStateAfterAFailedSync(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "lab")
	require.ErrorIs(t, initWithSync(dir, func(string) error { return syscall.EIO }), syscall.EIO)
	require.NoFileExists(t, filepath.Join(dir, stateFile))

	require.NoError(t, initWithSync(dir, func(string) error { return nil }))
}
