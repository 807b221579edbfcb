package reaper_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/proffer-go/proffer/internal/task/cgroup"
	"github.com/proffer-go/proffer/internal/task/reaper"
)

// withoutClone3 makes the kernel act like one before 5.3, for this thread and the processes that it starts.
func withoutClone3() error {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the call
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_CLONE3, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(program))); errno != 0 {
		return errno
	}
	return nil
}

// On an old kernel, too, a command starts in its control group.
func TestControlGroupOnOldKernel(t *testing.T) {
	membership, _ := os.ReadFile("/proc/self/cgroup")
	mountinfo, _ := os.ReadFile("/proc/self/mountinfo")
	dirs, _ := cgroup.Find(string(membership), string(mountinfo))
	if len(dirs[""]) == 0 {
		t.Skip("this host has no control groups of version 2")
	}
	name := fmt.Sprint("proffer-old-", os.Getpid())
	c := shell(t.TempDir(), "grep -q "+name+" /proc/self/cgroup")
	c.Group = filepath.Join("/", dirs[""][0], name)
	if err := os.Mkdir(c.Group, 0o755); err != nil {
		t.Skip("this program may make no control groups here: ", err)
	}
	defer func() { require.NoError(t, os.Remove(c.Group)) }()
	reaper.EndIdle()       // only a new parent process inherits the filter
	runtime.LockOSThread() // never unlocked: the thread ends with the test
	if err := withoutClone3(); err != nil {
		t.Skip("this program may not filter its calls: ", err)
	}
	p, err := reaper.Start(c, nil, nil)
	require.NoError(t, err)
	require.Equal(t, reaper.Exit{}, p.Wait())
}
