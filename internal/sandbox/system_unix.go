//go:build linux || darwin || freebsd

package sandbox

import (
	"io/fs"
	"syscall"
)

// Owner returns the id of a file's owner.
func Owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// plenty is free space that is enough on a disk of any size.
const plenty = 4 << 30

// Crowded reports whether the disk of a directory has little room: less than a fifth of its bytes and less than 4 GiB, or less than a
// tenth of its files.
func Crowded(dir string) bool {
	var s syscall.Statfs_t
	if syscall.Statfs(dir, &s) != nil {
		return false
	}
	block := float64(s.Bsize)
	return float64(s.Bavail)*block < min(float64(s.Blocks)*block/5, plenty) || float64(s.Ffree) < float64(s.Files)/10
}
