package cgroup

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/base/mountinfo"
)

// maxDepth limits the number of directories between a control group and its mount point.
const maxDepth = 256

// Dirs maps a controller of version 1, or "" for version 2, to the directories of this process's group and its ancestors, nearest first.
// The names are for an fs.FS of the whole host.
type Dirs map[string][]string

// Find returns the directories of this process's groups. membership is the text of /proc/self/cgroup, which has the groups. mountList is
// the text of /proc/self/mountinfo, which has the mount points.
func Find(membership, mountList string) (Dirs, error) {
	mounts := mounts(mountList)
	dirs := Dirs{}
	for line := range strings.Lines(membership) {
		fields := strings.SplitN(strings.TrimRight(line, "\n"), ":", 3)
		if len(fields) != 3 {
			return nil, fmt.Errorf("/proc/self/cgroup has the line %q, want number:controllers:group", line)
		}
		for controller := range strings.SplitSeq(fields[1], ",") {
			if candidates := mounts[controller]; len(candidates) > 0 {
				dirs[controller] = mountOf(fields[2], candidates).upwards(fields[2])
			}
		}
	}
	return dirs, nil
}

// mount is one mounted hierarchy: its mount point, and the group that is visible there.
type mount struct{ point, root string }

// mounts returns the mounts of each controller. A hierarchy can be mounted more than once.
func mounts(mountList string) map[string][]mount {
	found := map[string][]mount{}
	for _, m := range mountinfo.Parse(mountList) {
		var controllers []string
		switch m.Type {
		case "cgroup2":
			controllers = []string{""}
		case "cgroup":
			controllers = strings.Split(m.Options, ",")
		}
		for _, c := range controllers {
			found[c] = append(found[c], mount{point: m.Point, root: m.Root})
		}
	}
	return found
}

// mountOf returns the first mount that has group, as Go's runtime does. If none has it, it returns the first.
func mountOf(group string, candidates []mount) mount {
	for _, m := range candidates {
		if _, ok := m.pathTo(group); ok {
			return m
		}
	}
	return candidates[0]
}

// pathTo returns the path from the mount point to group. It returns "" and false if the group is outside of the mount.
func (m mount) pathTo(group string) (string, bool) {
	// Not cleaned: the kernel writes /../x for a group outside of the namespace, and /x is another one.
	rel, below := strings.CutPrefix(group, strings.TrimSuffix(m.root, "/"))
	leaves := slices.Contains(strings.Split(rel, "/"), "..")
	isSibling := rel != "" && rel[0] != '/'
	if !below || leaves || isSibling {
		return "", false
	}
	return rel, true
}

// upwards returns the directories of group and its ancestors, up to the mount point, as names for an fs.FS. If the group is outside of the
// mount, because it belongs to another namespace, it returns only the mount point.
func (m mount) upwards(group string) []string {
	point := strings.Trim(path.Clean(m.point), "/")
	if point == "" {
		point = "."
	}

	rel, _ := m.pathTo(group)
	dirs := []string{}
	for dir := path.Join(point, rel); len(dirs) < maxDepth; dir = path.Dir(dir) {
		dirs = append(dirs, dir)
		if dir == point || dir == "." {
			break
		}
	}
	return dirs
}
