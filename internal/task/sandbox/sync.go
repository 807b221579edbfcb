package sandbox

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// syncFile is a variable for tests.
var syncFile = (*os.File).Sync

// syncPath syncs dir and all directories above it. An existing parent may be new, too: its creator may have crashed before the sync,
// and an agent makes the root of a PATH disk when it starts.
func syncPath(dir string) error {
	for {
		if err := SyncDir(dir); err != nil {
			return err
		}

		parent := filepath.Dir(dir)
		if parent == dir {
			return nil
		}
		dir = parent
	}
}

// SyncDir makes the entries of a directory durable. It skips a directory that this user cannot read, or whose file system cannot sync it.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" { // its file system keeps a journal instead
		return nil
	}

	file, err := os.Open(dir)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()

	err = syncFile(file)
	if cannotSync(err) {
		return nil
	}
	return err
}

func cannotSync(err error) bool {
	return errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.EROFS) || errors.Is(err, errors.ErrUnsupported)
}
