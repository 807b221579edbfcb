package filestore

import (
	"os"
	"syscall"
)

// claim allocates the first size bytes of a file on the disk. The length of the file does not change.
func claim(name string, size int64) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	const keepSize = 1
	for {
		if err := syscall.Fallocate(int(f.Fd()), keepSize, 0, size); err != syscall.EINTR {
			return err
		}
	}
}
