package filestore_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// docs/failures.md §7: if a directory cannot be opened for writing, the error has the reason and a remedy. Only a lock
// that is in use gives ErrLocked.
func TestWhyADirectoryCannotBeLocked(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has other error numbers")
	}
	for _, c := range []struct {
		err    error
		locked bool
		says   string
	}{
		{syscall.EWOULDBLOCK, true, "Do not remove the file"},
		{syscall.EROFS, false, "is read-only"},
		{syscall.EACCES, false, "may not write"},
		{syscall.EPERM, false, "may not write"},
		{syscall.ENOLCK, false, "does not support locks"},
		{syscall.ENOTSUP, false, "does not support locks"},
		{syscall.EIO, false, "input/output error"},
	} {
		err := filestore.Explain("/data", &fs.PathError{Op: "lock", Path: "/data/lock", Err: c.err})
		require.ErrorIs(t, err, c.err)
		require.Equal(t, c.locked, errors.Is(err, filestore.ErrLocked), "%v", err)
		require.ErrorContains(t, err, c.says)
		require.ErrorContains(t, err, "/data")
	}
	file := filepath.Join(t.TempDir(), "file")
	write(t, file, nil)
	for _, dir := range []string{file, filepath.Join(file, "below")} {
		_, err := filestore.Open(dir)
		require.ErrorContains(t, err, "not a directory")
		require.NotErrorIs(t, err, filestore.ErrLocked)
	}
}

// docs/failures.md §7: if a file of an open directory is removed or replaced, commits fail, because another process may
// have opened the directory.
func TestRemovedFilesAreNoticed(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("open files cannot be removed there")
	}
	for _, name := range []string{"lock", "log", "."} {
		for _, replaced := range []bool{false, true} {
			dir := filepath.Join(t.TempDir(), "registry")
			s := open(t, dir)
			at, err := s.Commit(context.Background(), 0, []registry.Op{put("a", "1")})
			require.NoError(t, err)
			log := read(t, filepath.Join(dir, "log"))
			if name == "." {
				require.NoError(t, os.Rename(dir, dir+".old"))
			} else {
				require.NoError(t, os.Remove(filepath.Join(dir, name)))
			}
			if replaced {
				require.NoError(t, os.MkdirAll(dir, 0o755))
				write(t, filepath.Join(dir, "lock"), nil)
				write(t, filepath.Join(dir, "log"), log)
			}
			_, err = s.Commit(context.Background(), at, []registry.Op{put("a", "2")})
			require.ErrorContains(t, err, "was removed", "%s %t", name, replaced)
			_, err = s.Commit(context.Background(), at, []registry.Op{put("a", "3")})
			require.ErrorIs(t, err, filestore.ErrBroken)
			_ = s.Close()
			if replaced {
				require.Equal(t, "1:a=1;", contents(t, open(t, dir)))
			}
		}
	}
}

// docs/failures.md §7: new directories are durable before they have any content. The sync includes the first directory
// that existed before.
func TestNewDirectoriesAreSynced(t *testing.T) {
	top := t.TempDir()
	synced := filestore.SyncedDirs(t, func(string) error { return nil })
	open(t, filepath.Join(top, "a", "b", "c"))
	for _, dir := range []string{"", "a", "a/b", "a/b/c"} {
		require.Contains(t, *synced, filepath.Join(top, dir))
	}

	for _, end := range []string{"/", "//", "/."} {
		parent := t.TempDir()
		open(t, filepath.Join(parent, "new")+end)
		require.Contains(t, *synced, parent, end)
	}

	failed := errors.New("input/output error")
	filestore.SyncedDirs(t, func(dir string) error {
		if dir == filepath.Join(top, "x") {
			return failed
		}
		return nil
	})
	_, err := filestore.Open(filepath.Join(top, "x", "y"))
	require.ErrorIs(t, err, failed)
}

// docs/failures.md §7: a process may be killed before it has synced its last record. After a failed sync, the system
// may not write the data again. So the store writes that record again before it returns any data.
func TestLastRecordIsWrittenAgain(t *testing.T) {
	dir := t.TempDir()
	after := fill(t, dir, 2)
	log := filepath.Join(dir, "log")
	whole := read(t, log)
	before := time.Unix(1e9, 0)
	require.NoError(t, os.Chtimes(log, before, before))
	synced := filestore.SyncedDirs(t, func(string) error { return nil })
	require.Equal(t, after[2], contents(t, open(t, dir)))
	require.Contains(t, *synced, dir, "its name may not be durable either")
	info, err := os.Stat(log)
	require.NoError(t, err)
	require.True(t, info.ModTime().After(before))
	require.Equal(t, whole, read(t, log))
}

// docs/failures.md §7: a missing permission does not look like a store that is open elsewhere.
func TestPermissionDenied(t *testing.T) {
	if os.Geteuid() <= 0 {
		t.Skip("root may do everything, and Windows has other permissions")
	}
	dir := t.TempDir()
	fill(t, dir, 1)
	for _, name := range []string{"lock", "log", "."} {
		path := filepath.Join(dir, name)
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.NoError(t, os.Chmod(path, 0))
		_, err = filestore.Open(dir)
		require.ErrorIs(t, err, fs.ErrPermission, name)
		require.NotErrorIs(t, err, filestore.ErrLocked)
		require.NoError(t, os.Chmod(path, info.Mode()))
	}
}

// docs/failures.md §7: an open store keeps its directory, even if the path was relative and the working directory
// changes.
func TestRelativeDirectories(t *testing.T) {
	top := t.TempDir()
	t.Chdir(top)
	for _, dir := range []string{"registry", filepath.Join(".", "a", "b"), "new/../other"} {
		s, err := filestore.Open(dir, filestore.CompactAt(0))
		require.NoError(t, err, dir)
		t.Chdir(t.TempDir())
		_, err = s.Commit(context.Background(), 0, []registry.Op{put("a", "1")})
		require.NoError(t, err, dir)
		_, err = s.Commit(context.Background(), 1, []registry.Op{put("a", "2")})
		require.NoError(t, err, dir)
		require.NoError(t, s.Close())
		t.Chdir(top)
		require.Equal(t, "2:a=2;", contents(t, open(t, filepath.Join(top, dir))))
	}
	_, err := filestore.Open("")
	require.ErrorContains(t, err, "the directory is empty")
}
