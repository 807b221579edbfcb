package detect

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"github.com/proffer-go/proffer/resource"
)

// Names of the probes in Measurement.Probe and ProbeFailure.Probe. The probe of a fact has the name of its attribute.
const (
	ProbeCPUs   = "cpus"
	ProbeMem    = "mem"
	ProbeDisk   = "disk"
	ProbeGPUs   = "gpus"
	ProbeCgroup = "cgroup"
)

// Errors of probes. They are wrapped with the name of the probe.
var (
	// ErrUnsupported means that this platform has no such probe. State the resource instead.
	ErrUnsupported = errors.New("detect: no such probe on this platform")
	// ErrProbe means that a probe failed and there is no constant for its result (gpus).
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
	// DiskBytes returns the size of the filesystem that has path. This is the total size, not the free space.
	DiskBytes(ctx context.Context, path string) (uint64, error)
	// GPUs returns the number of devices. It is only called if Options.GPUs.Enabled is set.
	GPUs(ctx context.Context) (int, error)
}

// CgroupProber is an optional interface of a [Prober]. [Options.ClampToCgroup] needs it.
type CgroupProber interface {
	CgroupLimits(ctx context.Context) (CgroupLimits, error)
}

// FactProber is an optional interface of a [Prober] for detected attributes.
type FactProber interface {
	// Facts returns the known facts, in the order for the attributes.
	Facts(ctx context.Context) []Fact
}

// CgroupLimits has the lowest limits of the process's control groups and all groups above them. 0 means no limit.
// On Linux, [System] counts the affinity of the process as a limit of CPUs, too. It counts the MemTotal of /proc/meminfo as a limit
// if the host has more.
type CgroupLimits struct {
	CPUs        resource.Scalar // thousandths of a processor
	MemoryBytes uint64
}

// Fact is the name and text of an attribute, or the reason why it is unknown.
type Fact struct {
	Name string // of the attribute
	Text string // any bytes; characters that an attribute cannot have are replaced by spaces
	Err  error  // if it is set, Text is ignored
}

// Fixed is a [Prober] that returns its fields. Use it for tests, and for hosts whose values are known.
type Fixed struct {
	Processors int
	Memory     uint64 // bytes, not MiB: 16 << 30 is 16 GiB
	Disk       uint64 // bytes, for every path
	Devices    int    // gpus; they count only with Options.GPUs.Enabled
	Limits     CgroupLimits
	Known      []Fact
	Broken     map[string]error // errors by the names of the probes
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
