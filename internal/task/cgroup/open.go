package cgroup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// ErrUnavailable means that this program cannot limit containers here. The text says why, and what to change.
var ErrUnavailable = errors.New("containers cannot be limited")

// Options configures Groups.
type Options struct {
	Scope     bool  // keep the groups in a scope of systemd, beside this program's service: see scope.go
	NoLimits  bool  // the groups only hold their processes together
	Processes int64 // of each container at most, including threads; 0: a quarter of the machine's; below 0: no limit
}

// Open finds or creates the parent group for an agent's containers. It is below this program's own group or in its scope, because the rest
// of the tree belongs to systemd. An agent that restarts with the same name finds its old groups. host is the root directory of the host: /
// except in tests. If containers cannot be limited, the error is ErrUnavailable.
func Open(host, name string, o Options) (*Groups, error) {
	dirs, err := memberOf(host)
	if err == nil && !o.NoLimits {
		err = checkControllers(dirs[len(dirs)-1])
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	if len(dirs) > 1 && filepath.Base(dirs[0]) == agentGroup {
		dirs = dirs[1:]
	}
	own, top, name := dirs[0], dirs[len(dirs)-1], "proffer-"+name
	o.Processes = cmp.Or(o.Processes, mostProcesses(host)/4)
	g, home := &Groups{opts: o}, own
	if o.Scope {
		s := scope{top: top, service: own}
		if home, err = s.open(); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
		g.make = func() error { return s.prepare(g) }
	} else {
		g.make = func() error { return g.prepareBelow(host, own) }
	}
	g.dir = filepath.Join(home, name)
	if err := g.make(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	for _, dir := range findAll(top, name) {
		switch parent := filepath.Dir(dir); {
		case dir == g.dir:
		case !slices.Contains(dirs, parent):
			g.elsewhere = append(g.elsewhere, dir)
		default:
			g.former = append(g.former, dir)
			if left, _ := below(dir); parent == own && len(left) > 0 && !o.NoLimits {
				_ = activate(host, own, dir) // an error: these containers have no limits until they end
			}
		}
	}
	return g, nil
}

// prepareBelow makes the parent group below this program's own group.
func (g *Groups) prepareBelow(host, own string) error {
	if err := activate(host, own, g.dir); err != nil {
		user := ""
		if os.Geteuid() != 0 {
			user = "--user "
		}
		return fmt.Errorf("%w; give the agent a control group of its own: start it as a service of systemd with Delegate=yes, "+
			"or with systemd-run %s--scope -p Delegate=yes", err, user)
	}
	// systemd cannot restart a service whose group has a controller turned on. Existing units turn only cpu and memory off.
	if !strings.HasSuffix(own, ".service") {
		g.enableAlso("pids")
	}
	return nil
}

// activate makes the group dir in this program's group own, and allows limits below it.
func activate(host, own, dir string) error {
	err := enable(own)
	if errors.Is(err, syscall.EBUSY) {
		err = leave(host, own)
	}
	if err == nil {
		err = mkdir(dir)
	}
	if err == nil {
		err = enable(dir)
	}
	return err
}

// enableAlso turns on a controller for containers, if the host has it.
func (g *Groups) enableAlso(controller string) {
	for _, dir := range []string{filepath.Dir(g.dir), g.dir} {
		_ = write(dir, "cgroup.subtree_control", "+"+controller)
	}
}

// LimitsProcesses reports whether containers have a limit for processes.
func (g *Groups) LimitsProcesses() bool {
	on, _ := os.ReadFile(filepath.Join(g.dir, "cgroup.subtree_control"))
	return g.opts.Processes > 0 && strings.Contains(string(on), "pids")
}

// mostProcesses returns how many processes and threads the machine can have.
func mostProcesses(host string) int64 {
	most := int64(maxProcesses)
	for _, file := range []string{"pid_max", "threads-max"} {
		if n, err := number(filepath.Join(host, "proc/sys/kernel"), file); err == nil {
			most = min(most, n)
		}
	}
	return most
}

// findAll returns the groups with this name.
func findAll(top, name string) (dirs []string) {
	_ = filepath.WalkDir(top, func(dir string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() && e.Name() == name {
			dirs = append(dirs, dir)
			return fs.SkipDir
		}
		return nil // after an error, too: groups come and go
	})
	return dirs
}

// agentGroup is the group that an agent moves to, below its own. The kernel allows no processes in a group whose subgroups have limits.
const agentGroup = "agent"

// memberOf returns the directories of this program's group and its ancestors, nearest first.
func memberOf(host string) ([]string, error) {
	membership, err := os.ReadFile(filepath.Join(host, "proc/self/cgroup"))
	if err != nil {
		return nil, fmt.Errorf("only Linux has control groups: %w", err)
	}
	mountinfo, err := os.ReadFile(filepath.Join(host, "proc/self/mountinfo"))
	if err != nil {
		return nil, err
	}
	all, err := Find(string(membership), string(mountinfo))
	if err != nil {
		return nil, err
	}
	var dirs []string
	for _, dir := range all[""] {
		dirs = append(dirs, filepath.Join(host, dir))
	}
	if len(dirs) == 0 {
		return nil, errors.New("no control groups of version 2 are mounted")
	}
	return dirs, nil
}

// checkControllers returns an error if the top group lacks a controller that limits need.
func checkControllers(top string) error {
	there, err := os.ReadFile(filepath.Join(top, "cgroup.controllers"))
	if err != nil {
		return err
	}
	for _, c := range []string{"cpu", "memory"} {
		if !slices.Contains(strings.Fields(string(there)), c) {
			return fmt.Errorf("%s has no controller %s: cgroup v1 uses it, or it is not enabled; "+
				"start the host with systemd.unified_cgroup_hierarchy=1", top, c)
		}
	}
	return nil
}

// enable allows limits for the groups below dir. The kernel returns EBUSY if dir itself has processes.
func enable(dir string) error { return write(dir, "cgroup.subtree_control", "+cpu +memory") }

// leave moves this program from its group into a new group below it, so that enable works. Parents of tasks that an earlier run left there
// move with it.
func leave(host, dir string) error {
	all, err := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
	if err != nil {
		return err
	}
	pids := strings.Fields(string(all))
	for _, pid := range pids {
		name, err := os.ReadFile(filepath.Join(host, "proc", pid, "cmdline"))
		ended := pid != "0" && errors.Is(err, os.ErrNotExist) // 0 is a process of another namespace
		if pid != strconv.Itoa(os.Getpid()) && !ended && !strings.HasPrefix(string(name), "proffer: ") {
			return fmt.Errorf("the control group %s also contains other processes", dir)
		}
	}
	if err := move(pids, filepath.Join(dir, agentGroup)); err != nil {
		return err
	}
	return enable(dir)
}

// move moves processes into a group, which it makes.
func move(pids []string, dir string) error {
	if err := mkdir(dir); err != nil {
		return err
	}
	for _, pid := range pids {
		if err := write(dir, "cgroup.procs", pid); err != nil && !errors.Is(err, syscall.ESRCH) {
			return err
		}
	}
	return nil
}
