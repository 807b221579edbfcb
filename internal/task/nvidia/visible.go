package nvidia

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"strings"
)

// The variables that confine a process to some devices.
const (
	CUDADevices = "CUDA_VISIBLE_DEVICES" // Nvidia's and AMD's libraries read it
	HIPDevices  = "HIP_VISIBLE_DEVICES"  // AMD's name for the same list
	ROCRDevices = "ROCR_VISIBLE_DEVICES" // AMD's driver applies it first; the others count within its devices
)

const noDevices = "-1"

// Visible returns the devices to which the environment confines this program, in the form of CUDA_VISIBLE_DEVICES. "": all.
func Visible() string {
	for _, name := range []string{CUDADevices, HIPDevices} {
		if list, set := os.LookupEnv(name); set {
			return cmp.Or(list, noDevices)
		}
	}
	list, set := os.LookupEnv(ROCRDevices)
	if !set {
		return ""
	}
	var indexes []string
	for name := range strings.SplitSeq(list, ",") {
		if name = strings.TrimSpace(name); name == "" || name[0] == '-' {
			break
		}
		indexes = append(indexes, strconv.Itoa(len(indexes)))
	}
	return cmp.Or(strings.Join(indexes, ","), noDevices)
}

// Names reads CUDA_VISIBLE_DEVICES. As in CUDA, the list ends at an invalid name, such as -1.
func Names(text string) (names []string) {
	for name := range strings.SplitSeq(text, ",") {
		name = strings.TrimSpace(name)
		_, err := strconv.ParseUint(name, 10, 32)
		if err != nil && !strings.HasPrefix(name, "GPU-") && !strings.HasPrefix(name, "MIG-") || slices.Contains(names, name) {
			break
		}
		names = append(names, name)
	}
	return names
}
