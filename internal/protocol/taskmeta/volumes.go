package taskmeta

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// VolumeLabel marks a reservation that was made for a volume. Its value is the volume's id.
const VolumeLabel = "proffer/volume"

// VolumeReservation returns the reservation for a volume that brings its own disk.
func VolumeReservation(owner role.Name, principal *string, id string) resource.Reservation {
	return resource.Reservation{Type: resource.Dynamic, Role: owner, Principal: principal, Labels: []resource.Label{{Key: VolumeLabel, Value: &id}}}
}

// ReservedFor returns the id of the volume that a disk was reserved for, or "".
func ReservedFor(disk resource.Resource) string {
	for _, v := range disk.Reservations[max(0, len(disk.Reservations)-1):] {
		if i := slices.IndexFunc(v.Labels, func(l resource.Label) bool { return l.Key == VolumeLabel && l.Value != nil }); i >= 0 {
			return *v.Labels[i].Value
		}
	}
	return ""
}

// AsVolume makes a volume of a reserved disk. A task finds it in its sandbox, as the directory id.
func AsVolume(disk resource.Resource, principal *string, id string, shared bool) (resource.Resources, error) {
	disk.Shared = shared
	disk.Disk = &resource.Disk{
		Persistence: &resource.Persistence{ID: id, Principal: principal},
		Volume:      &resource.Volume{ContainerPath: id, Mode: resource.ReadWrite},
	}
	return resource.New(disk)
}

// CheckOwner refuses a role that can have no reservation, and so no volume.
func CheckOwner(owner role.Name) error {
	if owner == "" || owner.IsDefault() {
		return errors.New("nothing can be reserved for *; name a team, such as lab")
	}
	return owner.Validate()
}

// CheckVolumeID refuses an id that cannot name a directory in a sandbox.
func CheckVolumeID(id string) error {
	if name := strings.TrimSuffix(id, ".1"); name == "stdout" || name == "stderr" {
		return fmt.Errorf("the output of a task is in the file %q, so no task could use the volume; choose another name", id)
	}
	return msg.ValidateID("volume", id)
}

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
	if HasLabel(s.Labels, NoVolumeLabel) {
		return true
	}

	// An agent of commit 2750338d sends only the text. So does a host to its agent, which adds the label.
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
