package proffer

import (
	"fmt"
	"slices"
	"strconv"
	"sync"

	"github.com/proffer-go/proffer/detect"
	"github.com/proffer-go/proffer/internal/task/nvidia"
	"github.com/proffer-go/proffer/resource"
)

// This file divides what the agents of one Cluster cannot share, because they run on one machine.

// ownGPUs gives each device to one agent at a time. The zero value has all free.
type ownGPUs struct {
	mu    sync.Mutex
	taken map[string]bool
}

// take returns a device for each gpu of an agent. Call release when the agent has ended.
func (o *ownGPUs) take(has resource.Resources) (devices []string, release func(), err error) {
	count := int(has.Quantity("gpus") / resource.Whole(1))
	if count == 0 {
		return nil, func() {}, nil
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	if devices, err = o.free(count); err != nil {
		return nil, nil, err
	}

	if o.taken == nil {
		o.taken = map[string]bool{}
	}
	for _, name := range devices {
		o.taken[name] = true
	}

	return devices, func() {
		o.mu.Lock()
		defer o.mu.Unlock()

		for _, name := range devices {
			delete(o.taken, name)
		}
	}, nil
}

// free returns the first devices that this process may see, and that no agent has.
func (o *ownGPUs) free(count int) ([]string, error) {
	if _, err := detect.Devices(count, ""); err != nil { // more than any machine has
		return nil, err
	}

	var names []string
	if visible := nvidia.Visible(); visible != "" {
		names = nvidia.Names(visible)
	} else {
		for index := range len(o.taken) + count {
			names = append(names, strconv.Itoa(index))
		}
	}

	names = slices.DeleteFunc(names, func(name string) bool { return o.taken[name] })
	if len(names) < count {
		return nil, fmt.Errorf("Agent.Resources has gpus:%d, but this process has only %d for it; state fewer gpus, or change %s, %s or %s",
			count, len(names), nvidia.CUDADevices, nvidia.HIPDevices, nvidia.ROCRDevices)
	}
	return slices.Clone(names[:count]), nil
}
