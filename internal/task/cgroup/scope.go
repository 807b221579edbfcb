package cgroup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/awake"
)

// scope is a unit of systemd for the containers of an agent that is a service.
//
// The service's own group cannot keep limits over a restart: systemd starts the new process in that group, and the kernel allows that
// only if no controller is on below it. The scope is PartOf the service. So a stop of the service stops it, even if the agent is not running.
// A restart does not, because systemd never restarts a scope.
type scope struct {
	top     string // directory of the top group
	service string // directory of the service's group
}

const (
	systemdTimeout = time.Minute
	scopeGrace     = "6s"     // between SIGTERM and SIGKILL when the scope is stopped
	holderGroup    = "holder" // of a process that only sleeps, because systemd removes an empty scope
)

// sharedLimits are the files of the service's limits that also apply to all containers together.
var sharedLimits = []string{"memory.max", "memory.high", "cpu.max", "cpuset.cpus", "pids.max"}

// open returns the directory of the scope's group. It starts the scope if necessary.
func (s scope) open() (dir string, err error) {
	unit := filepath.Base(s.service)
	name, ok := strings.CutSuffix(unit, ".service")
	if !ok {
		return "", fmt.Errorf("a scope for tasks needs a service of systemd, but this program runs in %s", s.service)
	}
	name = strings.ReplaceAll(name, "@", "-") + "-tasks.scope"
	ctx, cancel := awake.WithTimeout(context.Background(), systemdTimeout)
	defer cancel()
	if dir, err = s.find(ctx, name); dir != "" || err != nil {
		return dir, err
	}
	slice := filepath.Base(filepath.Dir(s.service))
	if !strings.HasSuffix(slice, ".slice") {
		slice = "-.slice"
	}
	holder := s.command(context.Background(), "systemd-run", "--scope", "--quiet", "--collect", "--unit="+name, "--slice="+slice,
		"--description=Tasks of "+unit, "-p", "PartOf="+unit, "-p", "Before="+unit, "-p", "Delegate=yes", "-p", "TasksMax=infinity",
		"-p", "TimeoutStopSec="+scopeGrace, "/bin/sh", "-c", "echo; exec sleep 2147483647 >/dev/null 2>&1")
	if err := startHolder(ctx, holder); err != nil {
		return "", fmt.Errorf("systemd-run cannot start %s: %w", name, err)
	}
	if dir, err = s.find(ctx, name); dir == "" && err == nil {
		err = fmt.Errorf("%s has ended right after its start", name)
	}
	return dir, err
}

// find returns the directory of a unit's group, or "" if it has none.
func (s scope) find(ctx context.Context, unit string) (string, error) {
	out, err := s.command(ctx, "systemctl", "show", "--value", "--property=ControlGroup", unit).CombinedOutput()
	group := string(bytes.TrimSpace(out))
	if err != nil {
		return "", fmt.Errorf("systemctl cannot show %s: %w: %s", unit, err, group)
	}
	if !strings.HasSuffix(group, unit) {
		return "", nil
	}
	return filepath.Join(s.top, group), nil
}

// command returns a command for the systemd that runs the service.
func (s scope) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	if strings.Contains(s.service, "/user@") {
		args = append([]string{"--user"}, args...)
	}
	c := exec.CommandContext(ctx, program, args...)
	c.Dir = "/"
	c.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "NOTIFY_SOCKET=") }) // it is the agent's
	return c
}

// startHolder starts c, and waits until it has printed something.
func startHolder(ctx context.Context, c *exec.Cmd) error {
	var complaint bytes.Buffer
	c.Stderr = &complaint
	out, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = c.Process.Kill() })()
	if _, err := out.Read(make([]byte, 1)); err != nil {
		err = c.Wait()
		return fmt.Errorf("%v: %s", err, bytes.TrimSpace(complaint.Bytes()))
	}
	go func() { _ = c.Wait() }()
	return nil
}

// prepare makes the parent group of g in the scope. It starts the scope again if somebody has stopped it.
func (s scope) prepare(g *Groups) error {
	dir := filepath.Dir(g.dir)
	holders, err := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
	if errors.Is(err, os.ErrNotExist) {
		if _, err = s.open(); err == nil {
			holders, err = os.ReadFile(filepath.Join(dir, "cgroup.procs"))
		}
	}
	if err == nil {
		err = errors.Join(move(strings.Fields(string(holders)), filepath.Join(dir, holderGroup)), mkdir(g.dir))
	}
	if err == nil && !g.opts.NoLimits {
		err = errors.Join(enable(dir), enable(g.dir))
	}
	if err != nil {
		return err
	}
	g.enableAlso("pids")
	for _, file := range sharedLimits {
		limit, err := os.ReadFile(filepath.Join(s.service, file))
		if err != nil {
			continue
		}
		controller, _, _ := strings.Cut(file, ".")
		_ = write(dir, "cgroup.subtree_control", "+"+controller)
		if err := write(g.dir, file, string(limit)); err != nil {
			return fmt.Errorf("the limits of the service cannot be applied to its tasks: %w", err)
		}
	}
	return nil
}
