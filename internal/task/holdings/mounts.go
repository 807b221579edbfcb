package holdings

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/internal/base/dirs"
	"github.com/proffer-go/proffer/resource"
)

// This file refuses MOUNT disks whose volumes would not have their own files. Earlier releases have accepted such disks. So one with a
// stored reservation or volume only gets a warning: the agent would start neither with that disk nor without it.

// CheckOverlaps refuses a MOUNT disk that contains the work directory or another disk. Its volume would expose and delete their files.
func (h Holdings) CheckOverlaps(workDir string, all resource.Resources, log *slog.Logger) error {
	disks := sourcesOf(all)
	for i, disk := range disks {
		if disk.Type != resource.SourceMount {
			continue
		}

		err := overlapOf(workDir, disk, slices.Concat(disks[:i], disks[i+1:]))
		switch {
		case err == nil:
		case h.uses(disk):
			log.Warn("the tasks of a MOUNT disk can reach other files", "cause", err)
		default:
			return err
		}
	}
	return nil
}

func overlapOf(workDir string, mount *resource.DiskSource, others []*resource.DiskSource) error {
	root := rootOf(workDir, mount)
	if dirs.Contains(root, workDir) || dirs.Contains(root, filepath.Join(workDir, "volumes")) {
		return fmt.Errorf("the MOUNT disk %q has the agent's own files; declare a PATH disk instead", mount.Root)
	}

	for _, other := range others {
		if dirs.Contains(root, rootOf(workDir, other)) {
			return fmt.Errorf("the MOUNT disk %q contains the disk %q; declare only one of them", mount.Root, other.Root)
		}
	}
	return nil
}

// CheckMounted refuses a MOUNT disk on which nothing is mounted, where the system can tell. An empty directory is refused even if the
// checkpoint uses it, because that is how a missing disk looks.
func (h Holdings) CheckMounted(workDir string, all resource.Resources, log *slog.Logger) error {
	for item := range all.Filter(isMountDisk).Items() {
		err := detect.CheckSources(workDir, item.Resources())
		if err == nil || errors.Is(err, detect.ErrUnsupported) {
			continue
		}

		disk := item.Resource().Disk.Source
		files, _ := os.ReadDir(rootOf(workDir, disk)) // after an error there are none
		if len(files) == 0 || !h.uses(disk) {
			return fmt.Errorf("%w; mount the disk, or declare a PATH disk for a plain directory", err)
		}

		log.Warn("a MOUNT disk is not mounted, so its volume has the files of the plain directory", "cause", err)
	}
	return nil
}

// uses reports whether the checkpoint has a reservation or a volume on a disk.
func (h Holdings) uses(disk *resource.DiskSource) bool {
	isSame := func(other *resource.DiskSource) bool { return other.Type == disk.Type && other.Root == disk.Root }
	return slices.ContainsFunc(sourcesOf(h.saved), isSame)
}

func isMountDisk(r resource.Resource) bool {
	return r.Disk != nil && r.Disk.Source != nil && r.Disk.Source.Type == resource.SourceMount
}

// sourcesOf returns the source of each additional disk.
func sourcesOf(all resource.Resources) (disks []*resource.DiskSource) {
	for r := range all.All() {
		if r.Disk != nil && r.Disk.Source != nil {
			disks = append(disks, r.Disk.Source)
		}
	}
	return disks
}

func rootOf(workDir string, disk *resource.DiskSource) string {
	if filepath.IsAbs(disk.Root) {
		return disk.Root
	}
	return filepath.Join(workDir, disk.Root)
}
