package daemon_test

import (
	"os"
	"os/exec"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// An affinity stands for the limits of a container, because one probe finds both, and it needs no rights.
func TestAgentOffersOnlyWhatItMayUse(t *testing.T) {
	if runtime.NumCPU() > 1 {
		rerunOnOneCPU(t)
		return
	}

	m := started(t)(daemon.StartMaster(t.Context(), daemon.MasterConfig{Registry: registry.NewMemory()}))
	started(t)(daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: []string{address(m.Status().URL)}, NoLimits: true,
		Worker: daemon.Worker{WorkDir: t.TempDir()}}))

	_, o := subscribe(t, &mesosv1.Client{URL: m.Status().URL}, "nobody")
	require.Equal(t, resource.Whole(1), o.Resources.Quantity("cpus"))
}

func rerunOnOneCPU(t *testing.T) {
	runtime.LockOSThread() // the child inherits this thread's affinity
	defer runtime.UnlockOSThread()

	var all, one unix.CPUSet
	require.NoError(t, unix.SchedGetaffinity(0, &all))
	for cpu := 0; one.Count() == 0; cpu++ {
		if all.IsSet(cpu) {
			one.Set(cpu)
		}
	}

	require.NoError(t, unix.SchedSetaffinity(0, &one))
	defer unix.SchedSetaffinity(0, &all)

	output, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$").CombinedOutput()
	require.NoError(t, err, "%s", output)
}
