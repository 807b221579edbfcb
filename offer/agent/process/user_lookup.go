package process

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"os/user"
	"strings"
	"time"
)

// Without cgo, package os/user reads only /etc/passwd and /etc/group. So this file asks the programs getent and id for the users and groups
// of LDAP, SSSD or NIS.

const (
	lookupTimeout  = 30 * time.Second // for a directory that does not answer
	getentNotFound = 2                // an exit status of getent
)

// errUnknownUser means that the system has no such user.
var errUnknownUser = errors.New("unknown user")

// lookupUser returns the user with a name, or else with this uid.
func lookupUser(name string) (*user.User, error) {
	if u, err := user.Lookup(name); err == nil {
		return u, nil
	}
	if u, err := user.LookupId(name); err == nil {
		return u, nil
	}
	if name == "" || name[0] == '-' { // getent would take it for a flag
		return nil, errUnknownUser
	}
	line, err := askSystem("getent", "passwd", name)
	exit, exited := errors.AsType[*exec.ExitError](err)
	fields := strings.Split(line, ":")
	switch {
	case errors.Is(err, fs.ErrNotExist), exited && exit.ExitCode() == getentNotFound:
		return nil, errUnknownUser
	case err != nil:
		return nil, err
	case len(fields) != 7:
		return nil, fmt.Errorf("getent passwd prints %d fields, not 7", len(fields))
	}
	return &user.User{Username: fields[0], Uid: fields[2], Gid: fields[3], HomeDir: fields[5]}, nil
}

// groupsOf returns the ids of all groups of a user. A user of /etc/passwd can be in groups of a directory, too.
func groupsOf(u *user.User) ([]string, error) {
	line, err := askSystem("id", "-G", "--", u.Username)
	if errors.Is(err, fs.ErrNotExist) { // a minimal container
		return u.GroupIds()
	}
	return strings.Fields(line), err
}

// askSystem returns the output of a program. If the system lacks the program, the error wraps fs.ErrNotExist.
func askSystem(program string, args ...string) (string, error) {
	path, err := exec.LookPath(program)
	if err != nil { // a daemon may have no PATH
		path, err = exec.LookPath("/usr/bin/" + program)
	}
	if err != nil {
		return "", fs.ErrNotExist
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, path, args...).Output()
	if ctx.Err() != nil {
		err = fmt.Errorf("no answer within %v", lookupTimeout)
	}
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", program, strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(out)), nil
}
