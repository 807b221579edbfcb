package detect

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"github.com/proffer-go/proffer/resource"
)

// Names of the probes, as in [Measurement.Probe] and [ProbeFailure.Probe]. The probe of an attribute has that attribute's name.
const (
	ProbeCPUs   = "cpus"
	ProbeMem    = "mem"
	ProbeDisk   = "disk"
	ProbeGPUs   = "gpus"
	ProbeCgroup = "cgroup"
)

// Errors of probes. They are wrapped with the name of the probe.
var (
	// ErrUnsupported means that the probe is not implemented on this platform. Set the resource in Options.Resources instead.
	ErrUnsupported = errors.New("detect: no such probe on this platform")
	// ErrProbe means that a probe without a fallback value has failed. That can only be the probe of GPUs.
	ErrProbe = errors.New("detect: probe failed")
)

// Prober measures a machine. [Host] calls one method at a time, and each at most once. A method returns a measured
// value or an error, never a guess. A Prober may stop early when the context ends. The methods of [System] do not, because they are single
// system calls.
type Prober interface {
	// CPUs returns the number of online processors, even if this process may not use all of them.
	CPUs(ctx context.Context) (int, error)
	// MemoryBytes returns the size of the physical memory.
	MemoryBytes(ctx context.Context) (uint64, error)
	// DiskBytes returns the size of the filesystem that contains path. This is the total size, not the free space.
	DiskBytes(ctx context.Context, path string) (uint64, error)
	// GPUs returns the number of devices. It is only called if Options.GPUs.Enabled is set.
	GPUs(ctx context.Context) (int, error)
}

// CgroupProber is an optional interface of a [Prober] that can read a container's limits. Without it, [Options.ClampToCgroup] has no
// effect, and [Result.Failed] reports that.
type CgroupProber interface {
	CgroupLimits(ctx context.Context) (CgroupLimits, error)
}

// FactProber is an optional interface of a [Prober] that can detect attributes.
type FactProber interface {
	// Facts returns the detected attributes, in the order in which the agent should list them.
	Facts(ctx context.Context) []Fact
}

// CgroupLimits has the effective CPU and memory limits of this process: the lowest ones of its cgroups and their ancestors. 0 means no
// limit.
//
// On Linux, [System] also counts the process's CPU affinity as a limit, and the MemTotal of /proc/meminfo if that is below the physical
// memory, as under LXC.
type CgroupLimits struct {
	CPUs        resource.Scalar // thousandths of a processor
	MemoryBytes uint64
}

// Fact is a detected attribute, such as the operating system, or the error that prevented its detection.
//
// [Host] parses Text like [resource.ParseAttributes], so "12.1" becomes a number. If Err is set or Text is blank, Host omits the
// attribute, and lists it in [Result.Failed].
type Fact struct {
	Name string // the attribute's name, such as FactOS
	Text string // its value; characters that an attribute cannot contain are replaced by spaces
	Err  error  // if it is set, Text is ignored
}

// Fixed is a [Prober] that returns its fields as measurements. Use it for tests, and for hosts whose values are known.
//
// [Host] still subtracts the system's share from Memory and Disk. If Processors, Memory or Disk is 0, the agent gets none of that resource;
// the fallback amounts apply only to the probes in Broken.
type Fixed struct {
	Processors int
	Memory     uint64           // bytes, not MiB: 16 << 30 is 16 GiB
	Disk       uint64           // bytes, for every path
	Devices    int              // the number of GPUs; it counts only with Options.GPUs.Enabled
	Limits     CgroupLimits     // they count only with Options.ClampToCgroup
	Known      []Fact           // the detected attributes
	Broken     map[string]error // makes probes fail; the keys are their names, such as ProbeMem
}

var (
	_ Prober       = Fixed{}
	_ CgroupProber = Fixed{}
	_ FactProber   = Fixed{}
)

// CPUs returns Processors.
func (f Fixed) CPUs(context.Context) (int, error) { return f.Processors, f.Broken[ProbeCPUs] }

// MemoryBytes returns Memory.
func (f Fixed) MemoryBytes(context.Context) (uint64, error) { return f.Memory, f.Broken[ProbeMem] }

// DiskBytes returns Disk.
func (f Fixed) DiskBytes(context.Context, string) (uint64, error) { return f.Disk, f.Broken[ProbeDisk] }

// GPUs returns Devices.
func (f Fixed) GPUs(context.Context) (int, error) { return f.Devices, f.Broken[ProbeGPUs] }

// CgroupLimits returns Limits.
func (f Fixed) CgroupLimits(context.Context) (CgroupLimits, error) {
	return f.Limits, f.Broken[ProbeCgroup]
}

// Facts returns Known.
func (f Fixed) Facts(context.Context) []Fact { return f.Known }

func unsupported(probe string) error {
	return fmt.Errorf("%w: %s on %s/%s", ErrUnsupported, probe, runtime.GOOS, runtime.GOARCH)
}
