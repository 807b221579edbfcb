//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package main

import (
	"os"
	"runtime"
	"syscall"
)

// setOpenFileLock is F_OFD_SETLK of Linux, which etcd uses there instead of flock. Package syscall has no name for it.
const setOpenFileLock = 37

// unlock releases the lock of a file that is about to be closed. A child process shares the lock between its fork and its exec, so closing
// alone may not release it. After an error, the lock ends with the file's last descriptor.
func unlock(file *os.File) {
	_ = syscall.Flock(int(file.Fd()), syscall.LOCK_UN)
	if runtime.GOOS == "linux" {
		_ = syscall.FcntlFlock(file.Fd(), setOpenFileLock, &syscall.Flock_t{Type: syscall.F_UNLCK})
	}
}
