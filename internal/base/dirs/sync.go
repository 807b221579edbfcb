package dirs

import (
	"errors"
	"os"
	"runtime"
	"syscall"
)

// Sync makes the creation, renaming and removal of files in dir durable. It does nothing if the file system cannot sync a directory.
func Sync(dir string) error {
	if runtime.GOOS == "windows" { // its file system keeps a journal instead
		return nil
	}

	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer file.Close()

	if err := file.Sync(); !isUnsupported(err) {
		return err
	}
	return nil
}

func isUnsupported(err error) bool {
	return errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported)
}
