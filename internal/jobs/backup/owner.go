package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/internal/task/sandbox"
)

// CheckOwner returns an error if this user cannot use the stores in dir because they belong to another user, as after a restore as root.
// Other files in dir do not count.
func CheckOwner(dir string) error {
	dir = filepath.Clean(dir)
	stores := []string{"log", "snapshot", "lock", "member", filepath.Base(runs.Dir(dir))}
	top := dir + string(filepath.Separator) // so that a link is followed
	return filepath.WalkDir(top, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return nil // opening the store reports it
		case name == top || filepath.Dir(name) != dir || slices.Contains(stores, d.Name()):
		case d.IsDir():
			return fs.SkipDir
		default:
			return nil
		}
		info, err := d.Info()
		if err != nil || slices.Contains([]int{-1, os.Geteuid()}, sandbox.Owner(info)) || !isForbidden(name, d) {
			return nil
		}
		me := userName(os.Geteuid())
		return fmt.Errorf("%s has the wrong owner: it belongs to %s, and this master runs as %s. If another user has run proffer restore, "+
			"run as root: chown -R %[3]s %s", name, userName(sandbox.Owner(info)), me, top)
	})
}

func isForbidden(name string, d fs.DirEntry) bool {
	mode := os.O_RDWR
	if d.IsDir() {
		mode = os.O_RDONLY
	}
	f, err := os.OpenFile(name, mode, 0)
	if err == nil {
		f.Close()
	}
	return errors.Is(err, fs.ErrPermission)
}

func userName(uid int) string {
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return u.Username
	}
	return strconv.Itoa(uid)
}
