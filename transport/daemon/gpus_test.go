package daemon

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/detect"
)

// docs/resources.md §6: the devices that an agent on a machine with three GPUs hands out, and the variables that all its tasks get.
func TestTasksSeeNoMoreGPUsThanTheirAgent(t *testing.T) {
	for _, c := range []struct {
		env, stated string
		detect      bool
		want        string
	}{
		{"", "", false, "[]"},
		{"", "gpus:0", false, "[] CUDA_VISIBLE_DEVICES="},
		{"CUDA_VISIBLE_DEVICES=1", "", false, "[] CUDA_VISIBLE_DEVICES="},
		{"CUDA_VISIBLE_DEVICES=", "", true, "[] CUDA_VISIBLE_DEVICES="},
		{"CUDA_VISIBLE_DEVICES=", "gpus:1", false, "refused"},
		{"CUDA_VISIBLE_DEVICES=2,3,0", "", true, "[2] CUDA_DEVICE_ORDER=PCI_BUS_ID"},
		{"CUDA_VISIBLE_DEVICES=MIG-a,MIG-b,MIG-c,MIG-d", "", true, "[MIG-a MIG-b MIG-c MIG-d] CUDA_DEVICE_ORDER=PCI_BUS_ID"},
		{"CUDA_VISIBLE_DEVICES=5", "gpus:1", true, "refused"},
		{"", "gpus:4", true, "refused"},
		{"", "gpus:4", false, "[0 1 2 3] CUDA_DEVICE_ORDER=PCI_BUS_ID"},
		{"CUDA_DEVICE_ORDER=FASTEST_FIRST", "gpus:1", false, "[0] CUDA_DEVICE_ORDER=PCI_BUS_ID"},
		{"ROCR_VISIBLE_DEVICES=2,3", "gpus:2", false, "[0 1] CUDA_DEVICE_ORDER=PCI_BUS_ID ROCR_VISIBLE_DEVICES=2,3"},
		{"ROCR_VISIBLE_DEVICES=2,3", "gpus:3", false, "refused"},
		{"HIP_VISIBLE_DEVICES=2,3", "gpus:2", false, "[2 3] CUDA_DEVICE_ORDER=PCI_BUS_ID"},
	} {
		for _, name := range []string{cudaDevices, hipDevices, rocrDevices, "CUDA_DEVICE_ORDER", "GPU_DEVICE_ORDINAL"} {
			t.Setenv(name, "")
			require.NoError(t, os.Unsetenv(name))
		}
		if name, value, ok := strings.Cut(c.env, "="); ok {
			t.Setenv(name, value)
		}
		got := "refused"
		if shares, _, err := shareHost(t.Context(), threeGPUs{detect.System()}, 1, Worker{Resources: c.stated, Detect: Detect{GPUs: c.detect}}, t.TempDir()); err == nil {
			got = fmt.Sprint(shares[0].gpus)
			for _, v := range shares[0].gpuEnv {
				got += " " + v.Name + "=" + v.Value
			}
		}
		require.Equal(t, c.want, got, "%+v", c)
	}
}
