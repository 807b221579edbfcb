//go:build linux || darwin

package runs

import "syscall"

func freeBytes(dir string) (free uint64, known bool) {
	var s syscall.Statfs_t
	err := syscall.Statfs(dir, &s)
	return s.Bavail * uint64(s.Bsize), err == nil && s.Blocks > 0
}
