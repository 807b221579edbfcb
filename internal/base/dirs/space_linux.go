package dirs

import (
	"cmp"
	"syscall"
)

// SpaceOf returns the space of a directory's file system. After an error it is zero.
func SpaceOf(dir string) Space {
	var s syscall.Statfs_t
	if syscall.Statfs(dir, &s) != nil {
		return Space{}
	}
	return spaceIn(s)
}

// spaceIn counts blocks in Frsize, if the file system sets it. Bsize is the best size of a transfer: on virtiofs, 256 blocks.
func spaceIn(s syscall.Statfs_t) Space {
	block := uint64(cmp.Or(s.Frsize, s.Bsize))
	return Space{Bytes: s.Blocks * block, FreeBytes: s.Bavail * block, Files: s.Files, FreeFiles: s.Ffree}
}
