package reaper

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// inherit makes this process the parent of all descendants whose own parent ends. The result has the attributes for the command's first
// process: it leads its own session, and ends with this process.
func inherit() *syscall.SysProcAttr {
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	return &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
}

// descriptors returns numbers that include all open descriptors of this process.
func descriptors() (all []int) {
	entries, _ := os.ReadDir("/proc/self/fd") // it exists: this process was started from /proc/self/exe
	for _, e := range entries {
		fd, _ := strconv.Atoi(e.Name())
		all = append(all, fd)
	}
	return all
}

// join makes a process start in a control group.
func join(attr *syscall.SysProcAttr, group *os.File) {
	attr.UseCgroupFD, attr.CgroupFD = true, int(group.Fd())
}

// inGroup reports whether a descendant is in a process group.
func inGroup(group int) bool {
	return slices.ContainsFunc(descendants(), func(r relative) bool { return r.group == group })
}

// boot returns the id of this boot of the machine.
var boot = sync.OnceValue(func() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return string(bytes.TrimSpace(id))
})

// beganAt returns the start time of a process, in ticks since the boot, or "" if there is no such process.
func beganAt(pid int) string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) < 20 {
		return ""
	}
	return string(fields[19])
}

// processes returns the ids of all processes, in ascending order.
func processes() (pids []int) {
	proc, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer proc.Close()

	names, _ := proc.Readdirnames(-1)
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// processStat is a part of /proc/PID/stat.
type processStat struct {
	parent, group int
	isDead        bool
}

// statOf returns false if the process has just ended.
func statOf(pid int) (processStat, bool) {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 18 {
		return processStat{}, false
	}

	parent, _ := strconv.Atoi(fields[1])
	group, _ := strconv.Atoi(fields[2])
	threads, _ := strconv.Atoi(fields[17])
	isDead := (fields[0] == "Z" || fields[0] == "X") && threads <= 1 // the state is that of the main thread only
	return processStat{parent: parent, group: group, isDead: isDead}, true
}

// killNewChildren kills the children of this process that are not among known, a result of processes. It kills each as soon as it
// sees it. A process that keeps forking and exiting has moved on before a search through all processes is over.
func killNewChildren(known []int) {
	self := os.Getpid()
	for _, pid := range slices.Backward(processes()) {
		if _, isKnown := slices.BinarySearch(known, pid); isKnown {
			continue
		}
		if stat, ok := statOf(pid); ok && stat.parent == self {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

// descendantsOf returns the running descendants of a process. All processes descend from 0.
func descendantsOf(ancestor int) (found []relative) {
	children := map[int][]relative{}
	dead := map[int]bool{}
	for _, pid := range processes() {
		if stat, ok := statOf(pid); ok {
			dead[pid] = stat.isDead
			children[stat.parent] = append(children[stat.parent], relative{pid: pid, group: stat.group})
		}
	}
	for next := []relative{{pid: ancestor}}; len(next) > 0; next = next[1:] {
		for _, r := range children[next[0].pid] {
			r.nested = next[0].nested || isParent(r.pid)
			next = append(next, r)
			if !dead[r.pid] {
				found = append(found, r)
			}
		}
	}
	return found
}

// isParent reports whether a process is the parent of a command.
func isParent(pid int) bool {
	args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return bytes.HasPrefix(args, []byte(parentName+"\x00"))
}

// isNamed reports whether argument 0 of a process, with or without its directory, has one of these beginnings.
func isNamed(pid int, names []string) bool {
	if len(names) == 0 {
		return false
	}
	args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	own, _, _ := strings.Cut(string(args), "\x00")
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(own, name) || strings.HasPrefix(path.Base(own), name) })
}
