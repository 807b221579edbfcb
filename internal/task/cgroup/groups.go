package cgroup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/resource"
)

// Groups are the control groups of one agent's containers. Its methods may be called at the same time for different containers.
type Groups struct {
	dir  string
	opts Options
	make func() error // makes dir
	// Containers of earlier runs stay in their parent groups until they end. former has those in or above this program's group, elsewhere
	// all others. These may belong to an agent with the same name in another file system, so only known containers are looked up in them.
	former, elsewhere []string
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
	mib          = 1 << 20
	maxProcesses = 1 << 22         // in any Linux
	period       = 100_000         // µs; the limit for processors applies to each period
	killing      = 5 * time.Second // for processes to end after SIGKILL
)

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
	for _, parent := range slices.Concat(g.former, g.elsewhere) {
		if _, err := os.Stat(filepath.Join(parent, container)); err == nil {
			return filepath.Join(parent, container)
		}
	}
	return filepath.Join(g.dir, container)
}

// Add creates the group of a container.
func (g *Groups) Add(container string, l Limits) error {
	err := mkdir(g.Dir(container))
	if errors.Is(err, os.ErrNotExist) { // somebody has removed the parent group
		if err = g.make(); err == nil {
			err = mkdir(g.Dir(container))
		}
	}
	if err != nil {
		return err
	}
	return g.Set(container, l)
}

// Set changes the limits of a container. It does nothing if the container has no group. If the container already uses more memory than the
// new limit, the old memory limit stays. Otherwise the kernel would kill tasks because of memory that an ended task has left.
func (g *Groups) Set(container string, l Limits) error {
	dir := g.Dir(container)
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) || g.opts.NoLimits {
		return nil
	}
	quota, most := "max", "max"
	if l.CPUs >= 0 {
		quota = strconv.FormatInt(int64(max(l.CPUs, minCPUs))*(period/1000), 10)
	}
	// Set writes all files, because they are reset if the controllers were off during a restart.
	_ = write(dir, "memory.swap.max", "0") // the file is missing if the kernel does not count swap
	if g.opts.Processes > 0 {
		_ = write(dir, "pids.max", strconv.FormatInt(min(g.opts.Processes, maxProcesses), 10)) // see LimitsProcesses
	}
	err := errors.Join(
		// All processes end together, because a container that has lost one no longer works.
		write(dir, "memory.oom.group", "1"),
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
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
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
