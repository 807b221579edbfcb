//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd || windows)

package filestore

import (
	"errors"
	"io/fs"
	"os"
)

// made is a lock that only consists of the existence of a file. After a crash the file stays. Remove it if no process
// has the directory open.
type made struct{ *os.File }

// Close removes the file.
func (m made) Close() error { return errors.Join(m.File.Close(), os.Remove(m.Name())) }

func lockFile(path string) (lock, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return made{f}, nil
}

func isHeld(err error) bool     { return errors.Is(err, fs.ErrExist) }
func isReadOnly(error) bool     { return false }
func hasNoLocks(err error) bool { return errors.Is(err, errors.ErrUnsupported) }
