package detect

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/task/nvidia"
	"github.com/proffer-go/proffer/resource"
)

// Errors about GPUs.
var (
	// ErrDevices means that GPUs.Devices or CUDA_VISIBLE_DEVICES does not match the configured number of gpus, or the host's devices.
	ErrDevices = errors.New("detect: the device list does not match the stated gpus")
	// ErrTooManyGPUs means that more gpus are configured than the host has.
	ErrTooManyGPUs = errors.New("detect: more gpus stated than detected")
)

// GPUs configures the detection of GPUs. The zero value disables it.
type GPUs struct {
	// Enabled detects the GPUs, or checks them against the host if Options.Resources sets gpus. Otherwise none are detected, and configured
	// gpus are accepted unchecked.
	Enabled bool
	// Devices lists the indexes of the GPUs to offer, one for each of the gpus in Options.Resources. It is required if Enabled is set and
	// those gpus are above 0. Otherwise it must be empty.
	Devices []uint
}

// gpuAmount returns how many gpus to add to the stated ones: the detected number or 0. It only calls count if
// necessary.
func gpuAmount(g GPUs, isStated bool, stated resource.Scalar, count func() (int, error)) (resource.Scalar, error) {
	listed := len(g.Devices) > 0
	switch {
	case !g.Enabled && listed:
		return 0, fmt.Errorf("%w: %d devices are listed, but gpus are off: turn gpus on or remove the list", ErrDevices, len(g.Devices))
	case !g.Enabled:
		return 0, nil
	case !isStated && listed:
		return 0, fmt.Errorf("%w: %d devices are listed, but no gpus are stated: state gpus:%d", ErrDevices, len(g.Devices), len(g.Devices))
	case !isStated:
		n, err := count()
		return wholeUpToMax(uint64(n)), err
	case stated == 0 && listed:
		return 0, fmt.Errorf("%w: %d devices are listed with gpus:0: remove the list", ErrDevices, len(g.Devices))
	case stated == 0:
		return 0, nil
	case !listed:
		return 0, fmt.Errorf("%w: gpus:%v is stated without devices: list %v device indices or do not state gpus", ErrDevices, stated, stated)
	}
	return 0, checkDevices(g.Devices, stated, count)
}

// checkDevices compares the stated number of gpus with the device list and with the host.
func checkDevices(devices []uint, stated resource.Scalar, count func() (int, error)) error {
	if stated%1000 != 0 {
		return fmt.Errorf("%w: gpus:%v is not a whole number", ErrDevices, stated)
	}
	if resource.Whole(int64(len(devices))) != stated {
		return fmt.Errorf("%w: gpus:%v is stated, but %d devices are listed: list one device for each gpu", ErrDevices, stated, len(devices))
	}
	sorted := slices.Sorted(slices.Values(devices))
	for i := 1; i < len(sorted); i++ {
		if sorted[i] == sorted[i-1] {
			return fmt.Errorf("%w: device %d is listed twice", ErrDevices, sorted[i])
		}
	}
	n, err := count()
	if err != nil {
		return err
	}
	if stated > wholeUpToMax(uint64(n)) {
		return fmt.Errorf("%w: gpus:%v stated, %d found", ErrTooManyGPUs, stated, n)
	}
	if last := sorted[len(sorted)-1]; last >= uint(n) {
		return fmt.Errorf("%w: device %d is listed, but the host has devices 0 to %d", ErrDevices, last, n-1)
	}
	return nil
}

// maxDevices is more GPUs than a machine has.
const maxDevices = 4096

// Devices returns the names of the n GPUs that an agent assigns to its tasks, for agent.Config.GPUs. visible is this program's value of
// CUDA_VISIBLE_DEVICES. If it is "", the names are "0", "1" and so on. Otherwise they are its first n devices, so that several agents can
// share a machine.
//
// The error wraps [ErrDevices] if visible has fewer than n devices, and [ErrTooManyGPUs] if n exceeds 4096.
func Devices(n int, visible string) ([]string, error) {
	names := nvidia.Names(visible)
	switch {
	case n <= 0:
		return nil, nil
	case n > maxDevices:
		return nil, fmt.Errorf("%w: gpus:%d; at most %d are allowed", ErrTooManyGPUs, n, maxDevices)
	case visible == "":
		for i := range n {
			names = append(names, strconv.Itoa(i))
		}
	case len(names) < n:
		return nil, fmt.Errorf("%w: gpus:%d, but CUDA_VISIBLE_DEVICES=%q names %d devices: state fewer gpus, or change the variable",
			ErrDevices, n, visible, len(names))
	}
	return names[:n], nil
}

// countUsable returns how many of the named devices CUDA uses on a host with so many GPUs. The list ends at a device that the host
// cannot have. A GPU may have several MIG instances.
func countUsable(names []string, gpus int) int {
	whole := 0
	for i, name := range names {
		if !strings.HasPrefix(name, "MIG-") {
			whole++
		}
		if index, err := strconv.ParseUint(name, 10, 32); err == nil && index >= uint64(gpus) || whole > gpus {
			return i
		}
	}
	return len(names)
}
