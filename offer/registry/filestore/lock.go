package filestore

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
)

// errReplaced means that a file of an open directory was removed and replaced by another one.
var errReplaced = errors.New("it was replaced by another file")

// explain adds the reason and a remedy to a system error about opening dir for writing. Only a lock that is in use
// gives ErrLocked.
func explain(dir string, err error) error {
	lock := filepath.Join(dir, lockName)
	switch {
	case isHeld(err):
		return fmt.Errorf("%w: %s is locked by another process, or by an open store of this one: close it, or use another directory. "+
			"Do not remove the file: two writers would destroy each other's data: %w", ErrLocked, lock, err)
	case isReadOnly(err):
		return fmt.Errorf("filestore: the file system of %s is read-only: mount it writable, or use another directory: %w", dir, err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("filestore: this user may not write to %s: change the owner or the mode of the directory and its files: %w", dir, err)
	case hasNoLocks(err):
		return fmt.Errorf("filestore: the file system of %s does not support locks: use a directory on a local disk: %w", dir, err)
	}
	return fmt.Errorf("filestore: %w", err)
}
