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

// descendantsOf returns the running descendants of a process. All processes descend from 0.
func descendantsOf(ancestor int) (found []relative) {
	proc, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer proc.Close()
	names, _ := proc.Readdirnames(-1)
	children := map[int][]relative{}
	dead := map[int]bool{}
	for _, name := range names {
		pid, err := strconv.Atoi(name)
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile("/proc/" + name + "/stat")
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) < 18 {
			continue // it has just ended
		}
		parent, _ := strconv.Atoi(fields[1])
		group, _ := strconv.Atoi(fields[2])
		threads, _ := strconv.Atoi(fields[17])
		dead[pid] = (fields[0] == "Z" || fields[0] == "X") && threads <= 1 // the state is that of the main thread only
		children[parent] = append(children[parent], relative{pid: pid, group: group})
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
