package sandbox

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Mounts is a list of mount points. A removal must not descend into one. Comparing devices would miss a bind mount from the same disk.
type Mounts []string

// mountEscapes undoes the kernel's escapes in a path.
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// ReadMounts returns the mount points that this process sees. It finds none on a system without Linux's /proc.
func ReadMounts() Mounts {
	const pointField = 4

	text, _ := os.ReadFile("/proc/self/mountinfo")

	var all Mounts
	for line := range strings.Lines(string(text)) {
		if fields := strings.Split(line, " "); len(fields) > pointField {
			all = append(all, mountEscapes.Replace(fields[pointField]))
		}
	}
	return all
}

// In returns a mount point that is dir or lies below it, or "". Like a removal, it does not follow dir itself if that is a link.
func (m Mounts) In(dir string) string {
	dir = realPath(dir)
	if slices.Contains(m, dir) {
		return dir
	}
	return m.below(dir)
}

// Below is like In, but leaves out dir itself.
func (m Mounts) Below(dir string) string { return m.below(realPath(dir)) }

func (m Mounts) below(dir string) string {
	prefix := dir + "/"
	for _, point := range m {
		if strings.HasPrefix(point, prefix) {
			return point
		}
	}
	return ""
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
