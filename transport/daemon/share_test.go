package daemon

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// docs/resources.md §6: what is detected is divided, what is stated counts for each agent, and no port is there twice.
func TestShareHost(t *testing.T) {
	shares, _, err := shareHost(t.Context(), detect.System(), 3, Worker{Resources: "cpus:4;mem:1000", Attributes: "rack:r1"}, t.TempDir())
	require.NoError(t, err)
	require.Len(t, shares, 3)
	all := resource.Ranges{}
	for _, s := range shares {
		require.Equal(t, resource.Whole(4), s.resources.Quantity("cpus"))
		require.Equal(t, resource.Whole(1000), s.resources.Quantity("mem"))
		require.Equal(t, shares[0].resources.Quantity("disk"), s.resources.Quantity("disk"))
		require.Equal(t, "rack=r1", s.attributes.String())
		ports, _ := s.resources.Ranges("ports")
		require.Greater(t, ports.Size(), uint64(300))
		require.True(t, all.Intersect(ports).IsEmpty())
		all = all.Add(ports)
	}
	require.Equal(t, "[31000-32000]", all.String())
	_, _, err = shareHost(t.Context(), detect.System(), 2, Worker{Resources: "ports:[7-7]"}, t.TempDir())
	require.ErrorContains(t, err, "too little for 2 agents")
	_, _, err = shareHost(t.Context(), detect.System(), 1, Worker{Resources: "cpus:x"}, t.TempDir())
	require.ErrorContains(t, err, "Resources: item 0")
}

func TestPart(t *testing.T) {
	r := resource.MustParse("cpus:1;mem:100;ports:[1-3,10-11,20-29]")
	var got []string
	for i := range 3 {
		var own []resource.Resource
		for x := range r.All() {
			own = append(own, part(x, i, 3))
		}
		parts, err := resource.New(own...)
		require.NoError(t, err)
		got = append(got, parts.String())
	}
	require.Equal(t, []string{
		"cpus:0.333; mem:33; ports:[1-3, 10-11]", "cpus:0.333; mem:33; ports:[20-24]", "cpus:0.333; mem:33; ports:[25-29]",
	}, got)
}

// Beyond loopback nobody listens by accident. Nothing is opened here.
func TestListenAddress(t *testing.T) {
	for _, text := range []string{"127.0.0.1:5050", "localhost:0", "[::1]:5050", "127.1.2.3:1"} {
		require.NoError(t, Server{Listen: text}.Check(), text)
	}
	for _, text := range []string{":5050", "0.0.0.0:5050", "[::]:5050", "192.0.2.1:5050"} {
		require.ErrorIs(t, Server{Listen: text}.Check(), ErrExposed, text)
		s, err := newServer(Server{Listen: text, Access: mesosv1.Access{Insecure: true}})
		require.NoError(t, err)
		require.False(t, s.at.IP.IsLoopback())
	}
	for _, text := range []string{"5050", "localhost", "127.0.0.1:x", "127.0.0.1:70000"} {
		require.ErrorContains(t, Server{Listen: text}.Check(), "want HOST:PORT", text)
	}
	require.Equal(t, "192.0.2.1", reachable(net.ParseIP("192.0.2.1")).String())
	require.False(t, reachable(net.IPv4zero).IsUnspecified())
}

// docs/resources.md §6: the relative root of a disk lies in the agent's work directory.
func TestShareRelativeRoot(t *testing.T) {
	dir := t.TempDir()
	disk := `[{"name":"disk","type":"SCALAR","scalar":{"value":5},"disk":{"source":{"type":"PATH","path":{"root":"data"}}}}]`
	_, _, err := shareHost(t.Context(), detect.System(), 1, Worker{Resources: disk}, dir)
	require.NoError(t, err)
	require.DirExists(t, filepath.Join(dir, "data"))
}

// docs/resources.md §1: a text may be in a file, and a name that is almost a predefined one is told.
func TestShareTypedTexts(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "attributes"), []byte("\ufeffrack:r7\n"), 0o600))
	attributes := "file:///" + strings.TrimPrefix(filepath.ToSlash(dir), "/") + "/attributes"
	shares, warnings, err := shareHost(t.Context(), detect.System(), 1, Worker{Resources: "CPUs:8", Attributes: attributes}, dir)
	require.NoError(t, err)
	require.Equal(t, "rack=r7", shares[0].attributes.String())
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], `did you mean "cpus"?`)
}

func TestShareWarnsOfAPortWithTwoRoles(t *testing.T) {
	worker := Worker{Resources: "ports:[31000-32000];ports(web):[31000-31009]"}
	_, warnings, err := shareHost(t.Context(), detect.Fixed{}, 1, worker, t.TempDir())
	require.NoError(t, err)

	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], `"ports:[31000-31009]" is stated for several roles`)
}

// threeGPUs is this machine with three gpus.
type threeGPUs struct{ detect.Prober }

func (threeGPUs) GPUs(context.Context) (int, error) { return 3, nil }

// docs/resources.md §6: gpus and attributes are detected only on request. Gpus that nobody gets are told, and no device is divided.
func TestShareDetects(t *testing.T) {
	t.Setenv("CUDA_VISIBLE_DEVICES", "GPU-4,GPU-5,GPU-6")
	share := func(n int, w Worker) (gpus []string, warnings string) {
		w.Resources += "cpus:1;mem:100;disk:100"
		shares, told, err := shareHost(t.Context(), threeGPUs{detect.System()}, n, w, t.TempDir())
		require.NoError(t, err)
		for _, s := range shares {
			require.Equal(t, resource.Whole(1)*resource.Scalar(len(s.gpus)), s.resources.Quantity("gpus"))
			gpus = append(gpus, strings.ReplaceAll(strings.Join(s.gpus, ","), "GPU-", ""))
		}
		return gpus, strings.Join(told, "\n")
	}
	gpus, warnings := share(1, Worker{})
	require.Equal(t, []string{""}, gpus)
	require.Contains(t, warnings, "3 gpus that are not offered")
	for n, want := range map[int][]string{1: {"4,5,6"}, 2: {"4,5", "6"}, 4: {"4", "5", "6", ""}} {
		gpus, warnings = share(n, Worker{Detect: Detect{GPUs: true}})
		require.Equal(t, want, gpus)
		require.NotContains(t, warnings, "gpus")
	}
	gpus, warnings = share(1, Worker{Resources: "gpus:1;", Detect: Detect{GPUs: true}})
	require.Equal(t, []string{"4"}, gpus)
	require.Empty(t, warnings)
	for _, asked := range []bool{false, true} {
		shares, _, err := shareHost(t.Context(), detect.System(), 1, Worker{Detect: Detect{Attributes: asked}}, t.TempDir())
		require.NoError(t, err)
		require.Equal(t, asked, strings.Contains(shares[0].attributes.String(), "arch="))
	}
}

func TestOfferBeyondTheControlGroupIsTold(t *testing.T) {
	machine := detect.Fixed{Processors: 8, Memory: 8 << 30, Disk: 1 << 40, Limits: detect.CgroupLimits{CPUs: resource.Whole(8), MemoryBytes: 300 << 20}}
	_, warnings, err := shareHost(t.Context(), machine, 1, Worker{Resources: "cpus:16"}, t.TempDir())
	require.NoError(t, err)
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], "offers mem:7168, but its control group allows only mem:300")
	_, warnings, err = shareHost(t.Context(), machine, 1, Worker{Detect: Detect{Cgroup: true}}, t.TempDir())
	require.NoError(t, err)
	require.Empty(t, warnings)
}

func TestSmallContainerHasRoomForOneCommand(t *testing.T) {
	machine := detect.Fixed{Processors: 8, Memory: 8 << 30, Disk: 1 << 40, Limits: detect.CgroupLimits{CPUs: 500}}
	shares, warnings, err := shareHost(t.Context(), machine, 1, Worker{Detect: Detect{Cgroup: true}}, t.TempDir())
	require.NoError(t, err)
	require.Equal(t, resource.Whole(1), shares[0].resources.Quantity("cpus"))
	require.Empty(t, warnings)
}

func TestSystemWithoutControlGroupsIsNoWarning(t *testing.T) {
	for cause, want := range map[error]int{detect.ErrUnsupported: 0, os.ErrPermission: 1} {
		machine := detect.Fixed{Processors: 8, Memory: 8 << 30, Disk: 1 << 40, Broken: map[string]error{detect.ProbeCgroup: cause}}
		_, warnings, err := shareHost(t.Context(), machine, 1, Worker{Detect: Detect{Cgroup: true}}, t.TempDir())
		require.NoError(t, err)
		require.Len(t, warnings, want)
	}
}
