package filestore

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// claim allocates the first size bytes of a file on the disk. The length of the file does not change.
func claim(name string, size int64) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	for {
		if err := syscall.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, size); err != syscall.EINTR {
			return err
		}
	}
}

// exchange swaps the names of two files in one step.
func exchange(a, b string) error {
	return unix.Renameat2(unix.AT_FDCWD, a, unix.AT_FDCWD, b, unix.RENAME_EXCHANGE)
}
