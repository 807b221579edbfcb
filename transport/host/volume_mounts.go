package host

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/base/dirs"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/agent"
)

// This file keeps a MOUNT volume, which is its whole disk, from exposing or deleting files that are not its own.

// systemFiles matches what file systems and their tools keep at the root of a disk.
var systemFiles = regexp.MustCompile(`^(lost\+found|\.snapshots?|\.zfs|\.Trash-\d+|a?quota\.(user|group|project)|` +
	`\.fseventsd|\.Spotlight-V100|\.Trashes|System Volume Information|\$RECYCLE\.BIN)$`)

// checkUnused returns an error if a MOUNT disk has files. They may be another role's, as when the agent's directory was lost.
func checkUnused(root string) error {
	files, err := os.ReadDir(root)
	if err != nil && !os.IsNotExist(err) {
		return fmt.Errorf("%w: the MOUNT disk may have files: %w", ErrVolume, err)
	}

	for _, f := range files {
		if !systemFiles.MatchString(f.Name()) {
			return fmt.Errorf("%w: the MOUNT disk %q already has %q; delete its files, or keep them in its lost+found until the volume is created",
				ErrVolume, root, f.Name())
		}
	}
	return nil
}

// mountGuard does the volume work of one operation, and empties no MOUNT disk that has the agent's directory or another volume.
// An agent has such a disk if an earlier release has created the volume, or if its program checks no disks.
type mountGuard struct {
	Volumes
	workDir string
	volumes []string // the paths of the agent's volumes before the operation
}

// guardMounts wraps what does the work of one Ready.
func (n *AgentNode) guardMounts(volumes Volumes, work []agent.Volume) Volumes {
	if !n.hasSandboxes() || !slices.ContainsFunc(work, emptiesDisk) {
		return volumes
	}

	g := mountGuard{Volumes: volumes, workDir: n.workDir}
	for r := range n.machine.Total().PersistentVolumes().All() {
		dir, _ := taskmeta.VolumePath(n.workDir, r)
		g.volumes = append(g.volumes, path.Clean(dir))
	}
	return g
}

func emptiesDisk(v agent.Volume) bool { return v.Kind == agent.VolumeRemove && v.Mount }

func (g mountGuard) Do(v agent.Volume) error {
	if !emptiesDisk(v) {
		return g.Volumes.Do(v)
	}

	workDir, err := filepath.Abs(filepath.FromSlash(g.workDir))
	if err != nil {
		return err
	}
	if dirs.Contains(filepath.FromSlash(v.Path), workDir) {
		return fmt.Errorf("%w: the MOUNT disk %q also has the agent's own directory; move that to another disk first", ErrVolume, v.Path)
	}

	// Other volumes are compared only by their paths, because they may be on a disk that hangs.
	root := path.Clean(v.Path)
	others := slices.DeleteFunc(slices.Clone(g.volumes), func(dir string) bool { return dir == root })
	if isShared := len(g.volumes)-len(others) > 1; isShared {
		return nil // the files stay until the disk's last volume goes
	}

	for _, dir := range others {
		if strings.HasPrefix(dir, root+"/") {
			return fmt.Errorf("%w: the MOUNT disk %q also has the volume %q; destroy that one first", ErrVolume, v.Path, dir)
		}
	}
	return g.Volumes.Do(v)
}
