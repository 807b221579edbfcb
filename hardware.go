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

// The first agent has all default ports, and an agent cannot give any back while it runs. So each further one gets a block below them.
const (
	portsInBlock = 100
	portBlocks   = 200
)

// ownPorts keeps the default ports of an agent apart from the ports of all agents before it. The zero value has all free.
type ownPorts struct {
	mu    sync.Mutex
	users [1 + portBlocks]int // for each block, the agents that have some of its ports
}

// portBlock returns the default ports for 0, and then the blocks below them.
func portBlock(i int) resource.Range {
	const first, last = 31000, 32000
	if i == 0 {
		return resource.Range{Begin: first, End: last}
	}

	begin := uint64(first - i*portsInBlock)
	return resource.Range{Begin: begin, End: begin + portsInBlock - 1}
}

// take returns the resources of an agent. Unless its ports are stated, it gets a free block in their place, and the ports that its
// checkpoint has reserved. Call release when the agent has ended.
func (o *ownPorts) take(has resource.Resources, areStated bool, reserved resource.Ranges) (_ resource.Resources, release func()) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if !areStated {
		has = withPorts(has, o.freeBlock().Add(reserved))
	}

	ports, _ := has.Ranges("ports")
	o.count(ports, +1)

	return has, func() {
		o.mu.Lock()
		defer o.mu.Unlock()

		o.count(ports, -1)
	}
}

// freeBlock returns no ports if all blocks are taken.
func (o *ownPorts) freeBlock() resource.Ranges {
	i := slices.Index(o.users[:], 0)
	if i < 0 {
		return resource.Ranges{}
	}

	block, _ := resource.NewRanges(portBlock(i)) // it is valid
	return block
}

func (o *ownPorts) count(ports resource.Ranges, change int) {
	for span := range ports.All() {
		for i := range o.users {
			if block := portBlock(i); span.Begin <= block.End && block.Begin <= span.End {
				o.users[i] += change
			}
		}
	}
}

// withPorts replaces the ports of r.
func withPorts(r resource.Resources, ports resource.Ranges) resource.Resources {
	others := r.Filter(func(item resource.Resource) bool { return item.Name != "ports" })
	own, _ := resource.New(resource.Resource{Name: "ports", Kind: resource.KindRanges, Ranges: ports}) // they are valid, or empty
	return others.Add(own)
}

// statesPorts reports whether a valid Agent.Resources names ports, if only as ports:[].
func statesPorts(stated string) bool {
	text, _ := detect.ReadSource(stated)
	items, _ := resource.ParseItems(text)
	return slices.ContainsFunc(items, func(r resource.Resource) bool { return r.Name == "ports" })
}
