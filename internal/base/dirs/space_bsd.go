//go:build darwin || freebsd

package dirs

import "syscall"

// SpaceOf returns the space of a directory's file system. After an error it is zero.
func SpaceOf(dir string) Space {
	var s syscall.Statfs_t
	if syscall.Statfs(dir, &s) != nil {
		return Space{}
	}

	// Unlike on Linux, Bsize is the unit of the blocks. FreeBSD reports a negative amount while root uses its reserve.
	block := uint64(s.Bsize)
	return Space{Bytes: s.Blocks * block, FreeBytes: uint64(max(s.Bavail, 0)) * block, Files: s.Files, FreeFiles: uint64(max(s.Ffree, 0))}
}
