package process

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/task/sandbox"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/resource"
)

// identify returns the user that a command runs as, and the user's account, which may have only a home directory. named is the user in
// the command, frameworks the one in its FrameworkInfo. For the user of this program it returns nil.
func (l *Launcher) identify(named, frameworks string) (*reaper.User, *user.User, error) {
	if l.opts.SwitchUser {
		if named = cmp.Or(named, frameworks); named == "" {
			return nil, nil, fmt.Errorf("%w: neither it nor its framework names a user; set user in FrameworkInfo", ErrCommand)
		}
	}
	me := os.Geteuid()
	name := cmp.Or(named, strconv.Itoa(me))
	u, err := lookupUser(name)
	switch {
	case err != nil && name == strconv.Itoa(me) && !l.opts.SwitchUser: // in containers the user often has no entry
		return nil, &user.User{HomeDir: "/"}, nil
	case errors.Is(err, errUnknownUser):
		return nil, nil, fmt.Errorf("%w: its user %q is not known here; create that user on the agent's machine, or name another one", ErrCommand, name)
	case err != nil:
		return nil, nil, fmt.Errorf("%w: its user %q: %w", ErrCommand, name, err)
	case l.opts.SwitchUser && u.Username != name: // access control lists have the users' names
		return nil, nil, fmt.Errorf("%w: its user %q is called %q here; use that name", ErrCommand, name, u.Username)
	case l.opts.SwitchUser && isBelow(u.Uid, l.opts.MinUID):
		return nil, nil, fmt.Errorf("%w: its user %q is a system account (uid %s, below %d); "+
			"commands of this cluster run only as ordinary users",
			ErrCommand, name, u.Uid, l.opts.MinUID)
	case u.Uid == strconv.Itoa(me):
		return nil, u, nil
	case me != 0:
		return nil, nil, fmt.Errorf("%w: its user is %q, and the agent, which runs as user %d, must be root to run commands as others; name no user",
			ErrCommand, name, me)
	}
	groups, err := groupsOf(u)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: its user %q: %w", ErrCommand, name, err)
	}
	var ids []uint32
	for _, text := range append([]string{u.Uid, u.Gid}, groups...) {
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return nil, nil, fmt.Errorf("%w: its user %q: %w", ErrCommand, name, err)
		}
		ids = append(ids, uint32(n))
	}
	return &reaper.User{UID: ids[0], GID: ids[1], Groups: ids[2:]}, u, nil
}

func isBelow(uid string, least int) bool {
	n, err := strconv.ParseInt(uid, 10, 64)
	return err == nil && n < int64(least)
}

// own makes a user the owner of a sandbox. Each directory changes its owner after its content, so that the user cannot change the content
// before. It does not follow links. If a link replaces a directory in the meantime, it does not lead out of the sandbox.
func own(box *os.Root, u *reaper.User) error {
	if u == nil {
		return nil
	}
	var all []string
	err := filepath.WalkDir(box.Name(), func(at string, _ fs.DirEntry, err error) error {
		name, e := filepath.Rel(box.Name(), at)
		all = append(all, name)
		return errors.Join(err, e)
	})
	for _, name := range slices.Backward(all) {
		if err == nil {
			err = box.Lchown(name, int(u.UID), int(u.GID))
		}
	}
	return err
}

// ownVolumes makes a user the owner of the persistent volumes in an executor's sandbox. Files in the volumes keep their owner. It skips
// links that another user can replace: those below other links, and with groups those in the sandboxes of tasks.
func ownVolumes(dir string, r resource.Resources, u *reaper.User, groups bool) error {
	if u == nil {
		return nil
	}
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return err
	}
	for v := range r.PersistentVolumes().All() {
		if v.Disk.Volume == nil {
			continue
		}
		path := filepath.Join(dir, filepath.FromSlash(v.Disk.Volume.ContainerPath))
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			continue // the host hands it over when it makes the link
		}
		parent, err := filepath.EvalSymlinks(filepath.Dir(path))
		if err != nil {
			return err
		}
		if parent != filepath.Dir(path) || groups && strings.HasPrefix(path, filepath.Join(dir, sandbox.Tasks)+string(filepath.Separator)) {
			continue
		}
		if err := sandbox.GiveVolume(path, int(u.UID), int(u.GID), v.Shared); err != nil {
			return err
		}
	}
	return nil
}

// ownProgramVolumes gives an executor that is a program its volumes and those of its tasks. For links that are made later, it leaves a note
// to the host. The note comes first, so that one of the two sees each link.
func ownProgramVolumes(s agent.Start, c reaper.Command) error {
	if c.User == nil {
		return nil
	}
	openPath(c.Dir, c.User)
	err := sandbox.WriteNote(sandbox.Note(c.Dir, "", sandbox.OwnerNote), fmt.Sprint(c.User.UID, c.User.GID))
	if err == nil {
		err = ownVolumes(c.Dir, s.Allowance.Resources.Add(s.Executor.Resources), c.User, false)
	}
	if err != nil {
		return fmt.Errorf("%w: its volumes: %w", ErrCommand, err)
	}
	return nil
}

// openPath lets another user reach an executor's sandbox by its path.
func openPath(dir string, u *reaper.User) {
	if work, ok := sandbox.WorkDir(dir); ok && u != nil {
		sandbox.OpenPath(work, dir)
	}
}
