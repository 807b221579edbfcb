//go:build linux || darwin || freebsd

package sandbox

import (
	"io/fs"
	"math"
	"syscall"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

// Owner returns the id of a file's owner.
func Owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// Crowded reports whether the disk of a directory has little room: less than a fifth of its bytes and less than 4 GiB, or less than a
// tenth of its files. It is true some time before Full.
func Crowded(dir string) bool {
	bytes, files := room(dir)
	return bytes.below(5, 4<<30) || files.below(10, math.Inf(1)) || files.below(5, 2*fewFiles)
}

// Full reports whether the disk of a directory may have no room for the sandboxes that are about to be made.
func Full(dir string) bool {
	bytes, files := room(dir)
	return bytes.below(10, 16<<20) || files.below(10, fewFiles)
}

// fewFiles is enough for several hundred sandboxes.
const fewFiles = 4096

// supply is an amount of bytes or files on a disk. It is zero if the disk does not count them.
type supply struct{ free, all float64 }

// below reports whether less than the n-th part is free, and less than enough.
func (s supply) below(n, enough float64) bool { return s.free < min(s.all/n, enough) }

func room(dir string) (bytes, files supply) {
	s := dirs.SpaceOf(dir)
	return supply{float64(s.FreeBytes), float64(s.Bytes)}, supply{float64(s.FreeFiles), float64(s.Files)}
}
