package taskmeta

import (
	"path"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// VolumeFailure begins the message of a task that has not started, because its agent could not link its volume.
const VolumeFailure = "linking a volume failed: "

// One of these cures ends that message if the fault is with the volume's own directory, and so ends when its disk is back.
const (
	CureMissingVolume  = "mount its disk, or give the volume up if that disk is lost"
	CureBrokenVolume   = "repair its disk"
	CureReplacedVolume = "put the volume's directory back there"
)

// LacksVolume reports whether a task has not started for such a fault. Other link errors, such as a bad container path, do not count.
func LacksVolume(s msg.TaskStatus) bool {
	if s.Reason != msg.ReasonContainerLaunchFailed || !strings.HasPrefix(s.Message, VolumeFailure) {
		return false
	}

	for _, cure := range []string{CureMissingVolume, CureBrokenVolume, CureReplacedVolume} {
		if strings.HasSuffix(s.Message, cure) {
			return true
		}
	}
	return false
}

// VolumePath returns the path of a volume's data: <root>/volumes/roles/<role>/<id>, with spaces in place of the role's slashes. A
// MOUNT volume is the mount point itself (docs/reservations.md §3). The path is "" if the disk source has no directory.
func VolumePath(workDir string, r resource.Resource) (dir string, isMount bool) {
	root := workDir
	if s := r.Disk.Source; s != nil {
		switch {
		case s.Type == resource.SourceMount && s.Root != "":
			return rootIn(workDir, s.Root), true
		case s.Type == resource.SourcePath && s.Root != "":
			root = rootIn(workDir, s.Root)
		default:
			return "", false
		}
	}

	owner := strings.ReplaceAll(string(r.Owner()), "/", " ")
	return path.Join(root, "volumes", "roles", owner, r.Disk.Persistence.ID), false
}

// rootIn returns the root of a disk source. A relative root starts at the work directory.
func rootIn(workDir, root string) string {
	if path.IsAbs(root) || root[0] == '\\' || len(root) > 1 && root[1] == ':' { // the last two are for Windows
		return root
	}
	return path.Join(workDir, root)
}
