package dirs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

var errDisk = errors.New("the disk has failed")

// oldFile makes the file "state" in the directory "dir", and passes the base name of all that is synced to onSync.
func oldFile(t *testing.T, onSync func(name string) error) (path string) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows syncs no directory")
	}

	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("dir", 0o700))
	require.NoError(t, os.WriteFile("dir/state", []byte("old"), 0o644))

	Fsync = func(file *os.File) error { return onSync(filepath.Base(file.Name())) }
	t.Cleanup(func() { Fsync = (*os.File).Sync })
	return "dir/state"
}

func textOf(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func TestReplacementSyncsAroundTheRename(t *testing.T) {
	for durability, want := range map[Durability][]string{
		Durable:  {"state.new while old", "dir while new"},
		FileOnly: {"state.new while old"},
		Volatile: nil,
	} {
		var synced []string
		path := oldFile(t, func(name string) error {
			synced = append(synced, name+" while "+textOf(t, "dir/state"))
			return nil
		})

		require.NoError(t, Replacement{Path: path, Durability: durability}.Write([]byte("new")))
		require.Equal(t, want, synced)
		require.Equal(t, "new", textOf(t, path))

		info, err := os.Stat(path)
		require.NoError(t, err)
		require.Equal(t, fs.FileMode(0o600), info.Mode())
	}
}

func TestReplacementReportsFailedSyncs(t *testing.T) {
	for failing, left := range map[string]string{"state.new": "old", "dir": "new"} {
		path := oldFile(t, func(name string) error {
			if name == failing {
				return errDisk
			}
			return nil
		})

		err := Replacement{Path: path}.Write([]byte("new"))
		require.ErrorIs(t, err, errDisk)
		require.ErrorContains(t, err, path)
		require.Equal(t, left, textOf(t, path))
		require.NoFileExists(t, path+".new")
	}
}

func TestFailedWriteKeepsTheOldFile(t *testing.T) {
	file := Replacement{Path: filepath.Join(t.TempDir(), "state")}
	require.NoError(t, os.WriteFile(file.Path+".new", []byte("left by a crash"), 0o600))
	require.NoError(t, file.Write([]byte("old")))

	require.ErrorIs(t, file.Fill(func(*os.File) error { return errDisk }), errDisk)
	require.Equal(t, "old", textOf(t, file.Path))
}

func TestReplacementWaitsForAReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := Replacement{Path: filepath.Join(t.TempDir(), "state")}
		require.NoError(t, file.Write([]byte("old")))

		reader, err := os.Open(file.Path)
		require.NoError(t, err)
		defer reader.Close()
		time.AfterFunc(time.Second, func() { reader.Close() })

		require.NoError(t, file.Write([]byte("new")))
		require.Equal(t, "new", textOf(t, file.Path))
	})
}

func TestRetriesEndAfterTwoSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		isTransient := func(err error) bool { return err != nil }

		require.ErrorIs(t, retryWhile(isTransient, func() error { return errDisk }), errDisk)
		require.Equal(t, 2*time.Second, time.Since(began).Round(time.Second))
	})
}

// The temporary file is gone when the user reads the error.
func TestErrorsNameNoTemporaryFile(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "full", "child"), 0o700))

	writeNothing := func(*os.File) error { return nil }
	writeClosed := func(file *os.File) error {
		require.NoError(t, file.Close())
		_, err := file.WriteString("new")
		return err
	}

	for step, c := range map[string]struct {
		path  string
		write func(*os.File) error
		cause error
	}{
		"create": {"missing/state", writeNothing, fs.ErrNotExist},
		"write":  {"state", writeClosed, fs.ErrClosed},
		"sync":   {"state", (*os.File).Close, fs.ErrClosed},
		"rename": {"full", writeNothing, nil}, // the cause differs among systems
	} {
		synctest.Test(t, func(t *testing.T) { // Windows retries a rename
			err := Replacement{Path: filepath.Join(dir, c.path), Temporary: "x.part"}.Fill(c.write)
			require.ErrorContains(t, err, dir, step)
			require.NotContains(t, err.Error(), "x.part", step)
			if c.cause != nil {
				require.ErrorIs(t, err, c.cause, step)
			}
		})
	}
}

func TestErrorNamesALeftoverThatIsInTheWay(t *testing.T) {
	file := Replacement{Path: filepath.Join(t.TempDir(), "state")}
	require.NoError(t, os.Mkdir(file.Path+".new", 0o700))

	require.ErrorContains(t, file.Write(nil), "state.new")
}

func TestReplacementWorksOnSharesThatCannotSyncADirectory(t *testing.T) {
	for _, refusal := range []error{syscall.EBADF, syscall.ENOENT} {
		path := oldFile(t, func(name string) error {
			if name == "dir" {
				return &fs.PathError{Op: "sync", Path: name, Err: refusal}
			}
			return nil
		})

		require.NoError(t, Replacement{Path: path}.Write([]byte("new")))
		require.Equal(t, "new", textOf(t, path))
		require.ErrorIs(t, Sync("missing"), fs.ErrNotExist)
	}
}
