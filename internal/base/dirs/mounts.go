package dirs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// MountError means that nothing was removed because of this mount point.
type MountError struct{ Point string }

func (e *MountError) Error() string {
	return fmt.Sprintf("%q is a mount point, and its files may belong elsewhere", e.Point)
}

// CheckMounts returns a [MountError] if dir is a mount point, or has one in it. Like a removal, it does not follow dir itself if that is
// a link.
func CheckMounts(dir string) error {
	dir = realPath(dir)
	return findMount(func(point string) bool { return point == dir || isBelow(point, dir) })
}

// checkMountsBelow is like CheckMounts, but leaves out dir itself.
func checkMountsBelow(dir string) error {
	dir = realPath(dir)
	return findMount(func(point string) bool { return isBelow(point, dir) })
}

func isBelow(path, dir string) bool { return strings.HasPrefix(path, dir+"/") }

// mountEscapes undoes the kernel's escapes in a path.
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// findMount searches the mount points that this process sees. It finds none on a system without Linux's /proc. Comparing devices
// instead would miss a bind mount from the same disk.
func findMount(matches func(point string) bool) error {
	const pointField = 4

	text, _ := os.ReadFile("/proc/self/mountinfo")

	for line := range strings.Lines(string(text)) {
		fields := strings.Split(line, " ")
		if len(fields) <= pointField {
			continue
		}

		if point := mountEscapes.Replace(fields[pointField]); matches(point) {
			return &MountError{point}
		}
	}
	return nil
}

// realPath returns the absolute path of dir, with the links above it resolved.
func realPath(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}

	parent, err := filepath.EvalSymlinks(filepath.Dir(dir))
	if err != nil {
		return dir
	}
	return filepath.Join(parent, filepath.Base(dir))
}
