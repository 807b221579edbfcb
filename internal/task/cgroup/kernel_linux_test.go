package cgroup

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

// startIn starts a shell line in a group.
func startIn(t *testing.T, dir, line string) *exec.Cmd {
	t.Helper()
	group, err := os.Open(dir)
	require.NoError(t, err)
	defer group.Close()
	c := exec.CommandContext(t.Context(), "/bin/sh", "-c", line)
	c.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(group.Fd())}
	require.NoError(t, c.Start())
	return c
}

// Removing a group of this host ends what runs in it.
func TestKernelRemovesGroups(t *testing.T) {
	membership, err := os.ReadFile("/proc/self/cgroup")
	require.NoError(t, err)
	mountinfo, err := os.ReadFile("/proc/self/mountinfo")
	require.NoError(t, err)
	dirs, err := Find(string(membership), string(mountinfo))
	require.NoError(t, err)
	if len(dirs[""]) == 0 {
		t.Skip("this host has no control groups of version 2")
	}
	g := &Groups{dir: filepath.Join("/", dirs[""][0], "proffer-test-"+strconv.Itoa(os.Getpid()))}
	if err := mkdir(g.dir); err != nil {
		t.Skip("this program may make no control groups here: ", err)
	}
	defer func() { require.NoError(t, g.Close()) }()
	require.NoError(t, mkdir(g.Dir("c")))
	if _, err := os.Stat(g.Dir("c") + "/cgroup.kill"); err != nil {
		require.NoError(t, g.Remove("c"))
		t.Skip("this kernel is older than 5.14, and ends no groups: ", err)
	}
	c := startIn(t, g.Dir("c"), "sleep 60 & sleep 60")
	ended := make(chan error, 1)
	go func() { ended <- c.Wait() }()
	require.NoError(t, g.Remove("c"))
	require.Error(t, <-ended)
	require.NoDirExists(t, g.Dir("c"))
}

// The kernel keeps to what a container may use.
func TestKernelLimits(t *testing.T) {
	g, err := Open("/", "test-"+strconv.Itoa(os.Getpid()), Options{Processes: 20})
	if err != nil {
		t.Skip("this host limits nothing: ", err)
	}
	defer func() { require.NoError(t, g.Close()) }()

	require.NoError(t, g.Add("large", Limits{CPUs: -1, Mem: resource.Whole(64)}))
	c := startIn(t, g.Dir("large"), "dd if=/dev/zero of=/dev/null bs=200M count=1; exit 0")
	require.ErrorContains(t, c.Wait(), "killed")
	require.Equal(t, resource.Whole(64), ExcessOf(g.Dir("large")).Mem)
	require.NoError(t, g.Remove("large"))

	if g.LimitsProcesses() {
		require.NoError(t, g.Add("many", Limits{CPUs: -1, Mem: -1}))
		require.Error(t, startIn(t, g.Dir("many"), "for i in $(seq 30); do sleep 60 & done").Wait())
		require.Equal(t, Excess{Processes: 20}, ExcessOf(g.Dir("many")))
		require.NoError(t, g.Remove("many"))
	}

	require.NoError(t, g.Add("busy", Limits{CPUs: 100}))
	c = startIn(t, g.Dir("busy"), "while :; do :; done")
	began := time.Now()
	time.Sleep(2 * time.Second)
	took := time.Since(began)
	require.NoError(t, g.Remove("busy"))
	require.Error(t, c.Wait())
	require.Less(t, c.ProcessState.UserTime()+c.ProcessState.SystemTime(), took/5, "it may use a tenth of a processor")
	require.Zero(t, ExcessOf(g.Dir("busy")).Mem)
}

// Without the kernel's help, a process still begins in its group, and this program returns to its own.
func TestWithin(t *testing.T) {
	was, err := memberOf("/")
	if err != nil {
		t.Skip("this host has no control groups of version 2: ", err)
	}
	dir := filepath.Join(was[0], "proffer-within-"+strconv.Itoa(os.Getpid()))
	if err := mkdir(dir); err != nil {
		t.Skip("this program may make no control groups here: ", err)
	}
	defer func() { require.NoError(t, os.Remove(dir)) }()
	var member []byte
	require.NoError(t, Within(dir, func() { member, err = exec.Command("cat", "/proc/self/cgroup").Output() }))
	require.NoError(t, err)
	require.Contains(t, string(member), filepath.Base(dir))
	now, err := memberOf("/")
	require.NoError(t, err)
	require.Equal(t, was, now)
}
