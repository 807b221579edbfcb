package detect

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"github.com/proffer-go/proffer/resource"
)

// Errors of CheckSources.
var (
	// ErrSourceKind means that a disk source is neither PATH nor MOUNT.
	ErrSourceKind = errors.New("detect: an agent can only use disk sources of type PATH or MOUNT")
	// ErrSourceRoot means that the root of a disk source is missing or not a directory.
	ErrSourceRoot = errors.New("detect: a disk source needs the path of a directory as root")
	// ErrNotMountPoint means that the root of a MOUNT source is not a mount point.
	ErrNotMountPoint = errors.New("detect: nothing is mounted there")
)

// CheckSources checks that the additional disks in r, those with a [resource.DiskSource], are usable on this host. Call it before an
// agent offers them, so that no volume is created in place of a MOUNT disk that is not mounted.
//
// The root of a MOUNT disk must be a mount point, after symbolic links are resolved. A missing root of a PATH disk is created with its
// parents, but only if all disks are valid. Relative roots are relative to workDir, the agent's work directory; "" means the current
// directory.
//
// The error names the invalid entry of r. It wraps [ErrSourceKind], [ErrSourceRoot], [ErrNotMountPoint], [ErrUnsupported] (for a MOUNT disk
// on a system without /proc/mounts), or an error of the file system.
func CheckSources(workDir string, r resource.Resources) error {
	return checkSources(workDir, r, procFS{os.DirFS("/")})
}

func checkSources(workDir string, r resource.Resources, p procFS) error {
	var create []string
	for e := range r.All() {
		if e.Disk == nil || e.Disk.Source == nil {
			continue
		}
		path, err := checkSource(workDir, e.Disk.Source, p)
		if err != nil {
			return fmt.Errorf("%w: %v", err, e)
		}
		if path != "" {
			create = append(create, path)
		}
	}
	for _, path := range create {
		if err := os.MkdirAll(path, 0o755); err != nil {
			return fmt.Errorf("detect: creating the root of a PATH source: %w", err)
		}
	}
	return nil
}

// checkSource checks one source. It returns the directory to create, or "".
func checkSource(workDir string, s *resource.DiskSource, p procFS) (string, error) {
	if s.Type != resource.SourcePath && s.Type != resource.SourceMount {
		return "", ErrSourceKind
	}
	if s.Root == "" {
		return "", fmt.Errorf("%w: the source has no root", ErrSourceRoot)
	}
	root := s.Root
	if !filepath.IsAbs(root) {
		root = filepath.Join(workDir, root)
	}
	if s.Type == resource.SourceMount {
		return "", checkMount(root, p)
	}
	info, err := os.Stat(root)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return root, nil
	case err != nil:
		return "", fmt.Errorf("detect: root of a PATH source: %w", err)
	case !info.IsDir():
		return "", fmt.Errorf("%w: %q is not a directory", ErrSourceRoot, root)
	}
	return "", nil
}

func checkMount(root string, p procFS) error {
	points, err := p.mountPoints()
	if errors.Is(err, fs.ErrNotExist) && runtime.GOOS != "linux" {
		return unsupported("mount points")
	}
	if err != nil {
		return err
	}
	if root, err = filepath.Abs(root); err != nil {
		return fmt.Errorf("detect: root of a MOUNT source: %w", err)
	}
	resolved, err := filepath.EvalSymlinks(root)
	if err != nil {
		return fmt.Errorf("detect: root of a MOUNT source: %w", err)
	}
	if !points[resolved] {
		return fmt.Errorf("%w: %q", ErrNotMountPoint, root)
	}
	return nil
}
