package detect

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// System returns a Prober for this host. It gets processors, control groups and NVIDIA devices from /proc and /sys, and
// memory and filesystems from system calls.
func System() Prober { return linux{files: procFS{os.DirFS("/")}, allowedCPUs: runtime.NumCPU()} }

type linux struct {
	files       procFS
	allowedCPUs int // by the affinity that this process had at its start
}

var (
	_ Prober       = linux{}
	_ CgroupProber = linux{}
	_ FactProber   = linux{}
)

func (l linux) CPUs(context.Context) (int, error) { return l.files.onlineCPUs() }

func (l linux) MemoryBytes(context.Context) (uint64, error) {
	var info unix.Sysinfo_t
	if err := retry(func() error { return unix.Sysinfo(&info) }); err != nil {
		return 0, fmt.Errorf("mem: sysinfo: %w", err)
	}
	total, err := product(uint64(info.Totalram), uint64(info.Unit))
	if err != nil {
		return 0, fmt.Errorf("mem: sysinfo: %w", err)
	}
	return total, nil
}

func (l linux) DiskBytes(_ context.Context, path string) (uint64, error) {
	var st unix.Statfs_t
	if err := retry(func() error { return unix.Statfs(path, &st) }); err != nil {
		return 0, fmt.Errorf("disk: statfs %q: %w", path, err)
	}
	fragment := st.Frsize
	if fragment == 0 {
		fragment = st.Bsize // old kernels and some filesystems only set this field
	}
	total, err := product(st.Blocks, uint64(fragment))
	if err != nil {
		return 0, fmt.Errorf("disk: statfs %q: %w", path, err)
	}
	return total, nil
}

func (l linux) GPUs(context.Context) (int, error) { return l.files.nvidiaGPUs() }

// CgroupLimits also counts the affinity, because taskset, systemd and batch systems bind a process without a control group.
func (l linux) CgroupLimits(ctx context.Context) (CgroupLimits, error) {
	limits, err := l.files.cgroupLimits()
	if err != nil {
		return CgroupLimits{}, err
	}

	if online, _ := l.files.onlineCPUs(); l.allowedCPUs < online {
		limits.cpus(uint64(l.allowedCPUs) * 1000)
	}

	// A system container, as of LXC, may not see the group that limits it. Then only /proc/meminfo shows the limit.
	allowed, _ := l.MemoryBytes(ctx)
	if limits.MemoryBytes > 0 {
		allowed = min(allowed, limits.MemoryBytes)
	}
	if shown := l.files.memTotal(); shown > 0 && shown < allowed {
		limits.MemoryBytes = shown
	}
	return limits, nil
}

// memTotal returns the MemTotal of /proc/meminfo in bytes, or 0 if it is unknown.
func (p procFS) memTotal() uint64 {
	text, _ := p.read("proc/meminfo")

	var kibibytes uint64
	if _, err := fmt.Sscanf(text, "MemTotal: %d kB", &kibibytes); err != nil {
		return 0
	}

	total, _ := product(kibibytes, 1024)
	return total
}

func (l linux) Facts(context.Context) []Fact { return hostFacts(l.files.kernelRelease) }

var errNoSize = errors.New("the kernel reports no valid size")

// product returns a size in bytes. It returns an error if the size is 0 (a pseudo filesystem) or needs more than 64
// bits.
func product(n, unit uint64) (uint64, error) {
	hi, lo := bits.Mul64(n, unit)
	if hi != 0 || lo == 0 {
		return 0, fmt.Errorf("%w: %d units of %d bytes", errNoSize, n, unit)
	}
	return lo, nil
}
