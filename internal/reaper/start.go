//go:build unix

package reaper

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/proffer-go/proffer/internal/cgroup"
)

// start starts the command in the working directory. files become its descriptors from 1 on.
func (c *Command) start(files ...*os.File) (pid int, err error) {
	defer os.Setenv("PATH", os.Getenv("PATH")) // for the next command
	for _, v := range c.Env {
		if path, ok := strings.CutPrefix(v, "PATH="); ok {
			_ = os.Setenv("PATH", path)
		}
	}
	path, err := exec.LookPath(c.Program)
	if err != nil && !errors.Is(err, exec.ErrDot) {
		return 0, c.explain(err)
	}
	attr := &syscall.ProcAttr{Env: c.Env, Files: []uintptr{0}, Sys: inherit()}
	for _, f := range files {
		attr.Files = append(attr.Files, f.Fd())
	}
	if u := c.User; u != nil {
		attr.Sys.Credential = &syscall.Credential{Uid: u.UID, Gid: u.GID, Groups: u.Groups}
	}
	if c.Group == "" {
		return c.fork(path, attr)
	}
	group, err := os.Open(c.Group)
	if err != nil {
		return 0, fmt.Errorf("its control group: %w", err)
	}
	defer group.Close()
	plain := *attr.Sys
	join(attr.Sys, group)
	if pid, err = c.fork(path, attr); !slices.ContainsFunc(cannotJoin, func(e error) bool { return errors.Is(err, e) }) {
		return pid, err
	}
	attr.Sys = &plain
	spoiled = true
	if e := cgroup.Within(c.Group, func() { pid, err = c.fork(path, attr) }); e != nil {
		return 0, fmt.Errorf("its control group: %w", e)
	}
	return pid, err
}

// spoiled means that this parent must get no other command, because it may have failed to leave a command's control group.
var spoiled bool

// cannotJoin has the errors of a kernel that cannot start a process in another control group: it is older than 5.7, or a container forbids
// the call.
var cannotJoin = []error{syscall.ENOSYS, syscall.EINVAL, syscall.E2BIG, syscall.EPERM}

// fork starts the program at path.
func (c *Command) fork(path string, attr *syscall.ProcAttr) (pid int, err error) {
	for wait := time.Millisecond; ; wait *= 2 {
		pid, err = syscall.ForkExec(path, c.Args, attr)
		if !errors.Is(err, syscall.ETXTBSY) || wait > time.Second { // a process that was just forked may still have the program file open for writing
			break
		}
		time.Sleep(wait)
	}
	if errors.Is(err, syscall.ENOEXEC) { // a script without an interpreter line is for the shell
		pid, err = syscall.ForkExec("/bin/sh", append([]string{"sh", path}, c.Args[min(1, len(c.Args)):]...), attr)
	}
	if err != nil {
		return 0, c.explain(err)
	}
	return pid, nil
}

// explain returns err with the cause and a hint, for a program that did not start.
func (c *Command) explain(err error) error {
	if e := (*exec.Error)(nil); errors.As(err, &e) {
		err = e.Err
	}
	if e := (*fs.PathError)(nil); errors.As(err, &e) {
		err = e.Err
	}
	hint := ""
	switch {
	case errors.Is(err, exec.ErrNotFound) && strings.Contains(c.Program, " "):
		hint = `; run a shell line with sh -c "LINE", or set shell`
	case errors.Is(err, fs.ErrNotExist) && exists(c.Program):
		hint = "; the interpreter that its first line names is not there"
	case errors.Is(err, fs.ErrPermission):
		hint = "; make it executable"
	}
	return fmt.Errorf("program %q: %w%s", c.Program, err, hint)
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}
