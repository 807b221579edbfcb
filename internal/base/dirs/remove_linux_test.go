package dirs_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/dirs"
	"github.com/proffer-go/proffer/internal/test/isolate"
)

func TestNoRemovalEntersAMountPoint(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	t.Chdir(t.TempDir())
	box, err := os.OpenRoot(".")
	require.NoError(t, err)
	defer box.Close()

	data := t.TempDir()
	rows := filepath.Join(data, "rows")
	require.NoError(t, os.WriteFile(rows, nil, 0o600))
	isolate.BindMount(t, data, "tree-of-another-task")

	for name, remove := range map[string]func(string) error{
		"RemoveAll": dirs.RemoveAll,
		"RemoveIn":  func(name string) error { return dirs.RemoveIn(box, name) },
		"Empty":     dirs.Empty,
	} {
		unmount := isolate.BindMount(t, data, "tree/deep/data set")

		mount, found := errors.AsType[*dirs.MountError](remove("tree"))
		require.True(t, found, name)
		require.Equal(t, "data set", filepath.Base(mount.Point), name)
		require.FileExists(t, rows, name)

		unmount()
		require.NoError(t, remove("tree"), name)
		require.NoDirExists(t, "tree/deep", name)
	}

	require.Error(t, dirs.RemoveAll("tree-of-another-task"))
	require.NoError(t, os.Symlink("tree-of-another-task", "link"))
	require.NoError(t, dirs.RemoveAll("link"))
	require.FileExists(t, rows)
}

func TestMountTableIsReadOnceASecond(t *testing.T) {
	if !isolate.WithOwnMounts(t) {
		return
	}

	t.Chdir(t.TempDir())
	data := t.TempDir()
	rows := filepath.Join(data, "rows")
	require.NoError(t, os.WriteFile(rows, nil, 0o600))

	synctest.Test(t, func(t *testing.T) {
		var table dirs.MountTable
		isRefused := func(path string) bool {
			_, found := errors.AsType[*dirs.MountError](table.RemoveAll(path))
			return found
		}

		unmount := isolate.BindMount(t, data, "first/data")
		require.True(t, isRefused("first"))

		unmount()
		isolate.BindMount(t, data, "second/data")
		time.Sleep(900 * time.Millisecond)
		require.True(t, isRefused("first"), "the table is cached")

		time.Sleep(100 * time.Millisecond)
		require.True(t, isRefused("second"))
		require.FileExists(t, rows)
		require.NoError(t, table.RemoveAll("first"))
	})
}
