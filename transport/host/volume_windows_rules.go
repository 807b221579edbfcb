package host

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/proffer-go/proffer/internal/base/winpath"
)

// This file has what volumes need only on Windows. It is built for all systems, so that its tests run everywhere.

// errNoPrivilege is ERROR_PRIVILEGE_NOT_HELD.
const errNoPrivilege = syscall.Errno(1314)

// isNameless reports whether the id or the role in a volume's path has only dots and spaces. Windows drops those at the end of a name,
// so the volume "..." would be the directory of its whole role.
func isNameless(dir string) bool {
	id := filepath.Base(dir)
	role := filepath.Base(filepath.Dir(dir))
	return strings.Trim(id, ". ") == "" || strings.Trim(role, ". ") == ""
}

// linkOnWindows replaces [os.Root.Symlink], which makes a link to a file if the target is outside its root. symlink is [os.Symlink].
// Unlike a Root, it checks the path before it acts. That is enough, because on Windows all tasks are functions of this program.
func linkOnWindows(box *os.Root, name, target string, symlink func(target, path string) error) error {
	for part := range strings.SplitSeq(name, string(filepath.Separator)) {
		if winpath.Escape(part) != part { // this includes ".."
			return fmt.Errorf("%w: Windows does not allow the name %q; choose another container path", ErrVolume, part)
		}
	}

	if _, err := box.Stat(filepath.Dir(name)); err != nil { // it may lead out of the sandbox
		return fmt.Errorf("%w: %w; choose another container path", ErrVolume, err)
	}

	err := symlink(target, filepath.Join(box.Name(), name))
	if errors.Is(err, errNoPrivilege) {
		return fmt.Errorf("%w: %w; turn on Developer Mode in the settings of Windows, which allows symbolic links", ErrVolume, err)
	}
	return err
}
