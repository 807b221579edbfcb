package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/proffer-go/proffer/resource"
)

// ErrUnavailable means that this program cannot limit containers here. The text says why, and what to change.
var ErrUnavailable = errors.New("containers cannot be limited")

// Groups are the control groups of one agent's containers. Its methods may be called at the same time for different containers.
type Groups struct {
	dir    string
	former []string // parent groups that an older release made above the agent's own group; its containers stay there until they end
}

// Limits are the limits of a container.
type Limits struct {
	Share resource.Scalar // weight against other containers while all processors are busy
	CPUs  resource.Scalar // processors at most; below 0: no limit
	Mem   resource.Scalar // MiB at most; below 0: no limit
}

// The lowest limits. With less, the first process of a container could not start.
const (
	minCPUs = 10        // thousandths
	minMem  = 32 * 1000 // thousandths of MiB
)

const (
	mib     = 1 << 20
	period  = 100_000         // µs; the limit for processors applies to each period
	killing = 5 * time.Second // for processes to end after SIGKILL
)

// Open finds or creates the parent group for an agent's containers. It is below this program's own group, because the rest of the tree
// belongs to systemd. An agent that restarts with the same name finds its old groups. host is the root directory of the host: / except in
// tests. If containers cannot be limited, the error is ErrUnavailable.
func Open(host, name string) (*Groups, error) {
	dirs, err := ownDirs(host)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	own := dirs[0]
	if len(dirs) > 1 && filepath.Base(own) == agentGroup {
		own = dirs[1]
	}
	g := &Groups{dir: filepath.Join(own, "proffer-"+name)}
	if err = enable(own); errors.Is(err, syscall.EBUSY) {
		err = leave(host, own)
	}
	if err == nil {
		err = mkdir(g.dir)
	}
	if err == nil {
		err = enable(g.dir)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w; give the agent a control group of its own: start it as a service of systemd with Delegate=yes, "+
			"or with systemd-run --scope -p Delegate=yes", ErrUnavailable, err)
	}
	for _, dir := range dirs {
		dir = filepath.Join(dir, "proffer-"+name)
		if _, err := os.Stat(dir); err == nil && dir != g.dir {
			g.former = append(g.former, dir)
		}
	}
	return g, nil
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

// ownDirs is like memberOf, but also checks that the kernel has the controllers.
func ownDirs(host string) ([]string, error) {
	dirs, err := memberOf(host)
	if err != nil {
		return nil, err
	}
	top := dirs[len(dirs)-1]
	there, err := os.ReadFile(filepath.Join(top, "cgroup.controllers"))
	if err != nil {
		return nil, err
	}
	for _, c := range []string{"cpu", "memory"} {
		if !slices.Contains(strings.Fields(string(there)), c) {
			return nil, fmt.Errorf("%s has no controller %s: cgroup v1 uses it, or it is not enabled; "+
				"start the host with systemd.unified_cgroup_hierarchy=1", top, c)
		}
	}
	return dirs, nil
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
	below := filepath.Join(dir, agentGroup)
	if err := mkdir(below); err != nil {
		return err
	}
	for _, pid := range pids {
		if err := write(below, "cgroup.procs", pid); err != nil && !errors.Is(err, syscall.ESRCH) {
			return err
		}
	}
	return enable(dir)
}

// Within calls f while this program is in the group dir, so that processes which f starts begin there. It is for kernels before 5.7,
// which cannot start a process in another group.
func Within(dir string, f func()) error {
	self := strconv.Itoa(os.Getpid())
	was, err := memberOf("/")
	if err == nil {
		err = write(dir, "cgroup.procs", self)
	}
	if err != nil {
		return err
	}
	f()
	_ = write(was[0], "cgroup.procs", self) // an error: this program stays, and counts as a part of the container
	return nil
}

func mkdir(dir string) error {
	if err := os.Mkdir(dir, 0o755); !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

func write(dir, file, text string) error {
	return os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644)
}

// Dir returns the directory of a container's group. The container's first process must start there.
func (g *Groups) Dir(container string) string {
	for _, parent := range g.former {
		if _, err := os.Stat(filepath.Join(parent, container)); err == nil {
			return filepath.Join(parent, container)
		}
	}
	return filepath.Join(g.dir, container)
}

// Add creates the group of a container.
func (g *Groups) Add(container string, l Limits) error {
	if err := mkdir(g.Dir(container)); err != nil {
		return err
	}
	return g.Set(container, l)
}

// Set changes the limits of a container. It does nothing if the container has no group. If the container already uses more memory than the
// new limit, the old memory limit stays. Otherwise the kernel would kill tasks because of memory that an ended task has left.
func (g *Groups) Set(container string, l Limits) error {
	dir := g.Dir(container)
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	quota, most := "max", "max"
	if l.CPUs >= 0 {
		quota = strconv.FormatInt(int64(max(l.CPUs, minCPUs))*(period/1000), 10)
	}
	// Set writes all files, because they are reset if the controllers were off during a restart.
	_ = write(dir, "memory.swap.max", "0") // the file is missing if the kernel does not count swap
	err := errors.Join(
		write(dir, "memory.oom.group", "1"),                                                     // all processes end together, because a container that has lost one no longer works
		write(dir, "cpu.weight", strconv.FormatInt(int64(min(max(l.Share/10, 1), 10_000)), 10)), // 100 for each processor
		write(dir, "cpu.max", quota+" "+strconv.Itoa(period)))
	if l.Mem >= 0 {
		m := int64(max(l.Mem, minMem))
		limit := m/1000*mib + m%1000*mib/1000
		if used, err := number(dir, "memory.current"); err == nil && used > limit {
			return err
		}
		most = strconv.FormatInt(limit, 10)
	}
	return errors.Join(err, write(dir, "memory.max", most))
}

// MemExceeded returns the memory limit, in MiB, if the container was killed because it exceeded it, and otherwise 0.
func (g *Groups) MemExceeded(container string) resource.Scalar { return MemExceeded(g.Dir(container)) }

// MemExceeded is Groups.MemExceeded for the directory of a container's group.
func MemExceeded(dir string) resource.Scalar {
	events, _ := os.ReadFile(filepath.Join(dir, "memory.events"))
	var reached, killed int
	for line := range strings.Lines(string(events)) {
		var name string
		var n int
		fmt.Sscan(line, &name, &n)
		switch name {
		case "oom":
			reached = n
		case "oom_kill": // also counts kills because the whole host had too little memory
			killed = n
		}
	}
	limit, err := number(dir, "memory.max")
	if reached == 0 || killed == 0 || err != nil {
		return 0
	}
	return resource.Scalar(limit/mib*1000 + limit%mib*1000/mib)
}

func number(dir, file string) (int64, error) {
	text, err := os.ReadFile(filepath.Join(dir, file))
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
}

// Remove kills the remaining processes of a container, and removes its group.
func (g *Groups) Remove(container string) error { return remove(g.Dir(container)) }

// Containers returns the containers that have a group.
func (g *Groups) Containers() (names []string) {
	for _, parent := range append([]string{g.dir}, g.former...) {
		all, _ := below(parent) // an error: it has been removed
		for _, dir := range all {
			names = append(names, filepath.Base(dir))
		}
	}
	return names
}

// Close removes the parent groups that have no more groups.
func (g *Groups) Close() (failed error) {
	for _, parent := range append([]string{g.dir}, g.former...) {
		all, err := below(parent)
		if err == nil && len(all) == 0 {
			err = os.RemoveAll(parent)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// below returns the groups in a group.
func below(dir string) (dirs []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() {
			dirs = append(dirs, filepath.Join(dir, e.Name()))
		}
	}
	return dirs, err
}

// remove removes a group and the groups below it. It waits until their processes have ended.
func remove(dir string) error {
	_ = write(dir, "cgroup.kill", "1") // the file is missing before Linux 5.14; then the program that started the processes must end them
	deadline := time.Now().Add(killing)
	for wait := time.Millisecond; ; wait *= 2 {
		inner, err := below(dir)
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		for _, d := range inner {
			err = errors.Join(err, remove(d))
		}
		if err == nil {
			err = os.RemoveAll(dir) // single files cannot be removed, but they disappear with their directory
		}
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(wait)
	}
}
