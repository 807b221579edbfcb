//go:build unix && !linux

package reaper

import (
	"errors"
	"os"
	"syscall"
)

// inherit returns attributes that make the first process lead its own session. Only Linux lets a process inherit orphans.
func inherit() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// descriptors returns numbers that include all open descriptors of this process. Not every system can list them.
func descriptors() (all []int) {
	limit := syscall.Rlimit{Cur: 1024}
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit)
	for fd := range int(min(limit.Cur, 1<<16)) {
		all = append(all, fd)
	}
	return all
}

// dropOOMProtection does nothing: only Linux has an OOM score.
func dropOOMProtection() (restore func()) { return func() {} }

// join does nothing: only Linux has control groups.
func join(*syscall.SysProcAttr, *os.File) {}

// inGroup reports whether a process group has processes.
func inGroup(group int) bool { return !errors.Is(syscall.Kill(-group, 0), syscall.ESRCH) }

// descendantsOf returns nil: on these systems only the command's own group is known.
func descendantsOf(int) []relative { return nil }

// processes and killNewChildren do nothing: on these systems no orphan becomes a child.
func processes() []int      { return nil }
func killNewChildren([]int) {}

// boot and beganAt return "". So if a parent process was killed and this program restarts, it does not search for the rest of the group.
func boot() string       { return "" }
func beganAt(int) string { return "" }

// isNamed returns false: no descendants are known.
func isNamed(int, []string) bool { return false }
