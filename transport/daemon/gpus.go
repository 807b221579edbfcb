package daemon

import (
	"context"
	"fmt"
	"os"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/internal/task/nvidia"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

const (
	cudaDevices = nvidia.CUDADevices
	hipDevices  = nvidia.HIPDevices
	rocrDevices = nvidia.ROCRDevices
)

// gpuEnv returns the variables that keep tasks within the devices of their agent. With hide, tasks of an agent without devices see none.
//
// Tasks get indexes, because common programs such as vLLM cannot read UUIDs. By default CUDA counts the fastest card first, so all
// tasks must use one order.
func gpuEnv(devices []string, hide bool) (env []msg.EnvVar) {
	order, set := os.LookupEnv("CUDA_DEVICE_ORDER") // it stays as it is if the agent hands out no devices
	if len(devices) > 0 {
		order, set = "PCI_BUS_ID", true
	}
	if set {
		env = append(env, msg.EnvVar{Name: "CUDA_DEVICE_ORDER", Value: order})
	}
	for _, name := range []string{rocrDevices, "GPU_DEVICE_ORDINAL"} { // they decide which device an index means
		if value, set := os.LookupEnv(name); set {
			env = append(env, msg.EnvVar{Name: name, Value: value})
		}
	}
	if hide && len(devices) == 0 {
		env = append(env, msg.EnvVar{Name: cudaDevices})
	}
	return env
}

// checkStatedGPUs returns an error if the driver has fewer devices for this program than stated. Without a driver nothing is known.
func checkStatedGPUs(ctx context.Context, p detect.Prober, stated int, visible string) error {
	found, err := detect.Host(ctx, detect.Options{Resources: "cpus:0;mem:0;disk:0", Prober: p, GPUs: detect.GPUs{Enabled: true},
		VisibleGPUs: visible, StatedAttributesOnly: true})
	if usable := found.Resources.Quantity("gpus"); err == nil && usable < resource.Whole(int64(stated)) {
		return fmt.Errorf("%w: gpus:%d, but the agent can use only %v; state fewer, or check %s", detect.ErrTooManyGPUs, stated, usable, cudaDevices)
	}
	return nil
}
