package detect

import context "context"
import resource "github.com/proffer-go/proffer/resource"
import role "github.com/proffer-go/proffer/role"

type CgroupLimits struct {
	CPUs        resource.Scalar
	MemoryBytes uint64
}

type CgroupProber interface {
	CgroupLimits(ctx context.Context) (CgroupLimits, error)
}

func CheckSources(r resource.Resources) error { panic(0) }

func CheckSourcesIn(workDir string, r resource.Resources) error { panic(0) }

func Devices(n int, visible string) ([]string, error) { panic(0) }

var ErrDevices error

var ErrNotMountPoint error

var ErrProbe error

var ErrSourceKind error

var ErrSourceRoot error

var ErrTooLarge error

var ErrTooManyGPUs error

var ErrUnsupported error

type Fact struct {
	Name string
	Text string
	Err  error
}

const FactArch = "arch"

const FactFeatures = "cpu_features"

const FactHostname = "hostname"

const FactKernel = "kernel"

const FactModel = "cpu_model"

const FactOS = "os"

type FactProber interface {
	Facts(ctx context.Context) []Fact
}

type Fixed struct {
	Processors int
	Memory     uint64
	Disk       uint64
	Devices    int
	Limits     CgroupLimits
	Known      []Fact
	Broken     map[string]error
}

func (Fixed) CPUs(context.Context) (int, error) { panic(0) }

func (Fixed) MemoryBytes(context.Context) (uint64, error) { panic(0) }

func (Fixed) DiskBytes(context.Context, string) (uint64, error) { panic(0) }

func (Fixed) GPUs(context.Context) (int, error) { panic(0) }

func (Fixed) CgroupLimits(context.Context) (CgroupLimits, error) { panic(0) }

func (Fixed) Facts(context.Context) []Fact { panic(0) }

type GPUs struct {
	Enabled bool
	Devices []uint
}

func Host(ctx context.Context, opts Options) (Result, error) { panic(0) }

const MaxSourceBytes = 8388608

type Measurement struct {
	Probe string
	Value uint64
	Unit  string
}

type Options struct {
	Resources            string
	Attributes           string
	DefaultRole          role.Name
	WorkDir              string
	Prober               Prober
	GPUs                 GPUs
	ClampToCgroup        bool
	StatedAttributesOnly bool
	VisibleGPUs          string
}

const ProbeCPUs = "cpus"

const ProbeCgroup = "cgroup"

const ProbeDisk = "disk"

type ProbeFailure struct {
	Probe string
	Err   error
	Used  resource.Scalar
}

const ProbeGPUs = "gpus"

const ProbeMem = "mem"

type Prober interface {
	CPUs(ctx context.Context) (int, error)
	DiskBytes(ctx context.Context, path string) (uint64, error)
	GPUs(ctx context.Context) (int, error)
	MemoryBytes(ctx context.Context) (uint64, error)
}

func ReadSource(text string) (string, error) { panic(0) }

type Result struct {
	Resources  resource.Resources
	Attributes resource.Attributes
	Failed     []ProbeFailure
	Measured   []Measurement
	Warnings   []Warning
}

func System() Prober { panic(0) }

type Warning struct {
	Stated   string
	Meant    string
	Detected resource.Resources
}

func (Warning) String() string { panic(0) }
