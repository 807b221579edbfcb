package detect

import "github.com/proffer-go/proffer/resource"

const (
	mib = uint64(1) << 20
	gib = uint64(1) << 30
)

// These constants replace the results of failed probes. They are not reduced by a headroom.
const (
	fallbackCPUs = resource.Scalar(1 * 1000)
	fallbackMem  = resource.Scalar(1024 * 1000)
	fallbackDisk = resource.Scalar(10240 * 1000)
)

// Every agent has these ports, unless the operator states others.
const (
	firstPort = 31000
	lastPort  = 32000
)

// directoryName returns path in the form for GetDiskFreeSpaceEx of Windows: the name of a share must end with a
// backslash.
func directoryName(path string) string {
	share := len(path) > 1 && (path[0] == '\\' || path[0] == '/') && path[1] == path[0]
	if last := path[max(len(path)-1, 0):]; share && last != `\` && last != "/" {
		return path + `\`
	}
	return path
}

// cpusAmount returns the number of processors as a Scalar.
func cpusAmount(n int) resource.Scalar {
	return wholeUpToMax(uint64(n))
}

// memAmount subtracts 1 GiB for the system. If there are less than 2 GiB, it returns half of the memory.
func memAmount(total uint64) resource.Scalar {
	if total >= 2*gib {
		return wholeMiB(total - gib)
	}
	return wholeMiB(total / 2)
}

// maxDisk bounds a detected disk. An elastic file system reports 8 EiB to each agent, but a cluster's total must stay below 2^53
// thousandths of a MiB. This bound leaves room for 33,000 agents.
const maxDisk = 256 << 40

// diskAmount subtracts 5 GiB for the system. If there are less than 10 GiB, it returns half of the size.
func diskAmount(total uint64) resource.Scalar {
	if total >= 10*gib {
		return wholeMiB(min(total-5*gib, maxDisk))
	}
	return wholeMiB(total / 2)
}

// wholeMiB rounds down to whole MiB.
func wholeMiB(bytes uint64) resource.Scalar { return wholeUpToMax(bytes / mib) }

// wholeUpToMax returns n, but at most the largest whole amount of a resource.
func wholeUpToMax(n uint64) resource.Scalar {
	return resource.Whole(int64(min(n, uint64(resource.MaxScalar/1000))))
}

// clampCPUs returns at most limit processors. 0 means no limit. A limit below 1 counts as 1, because a job asks for that by default.
func clampCPUs(amount, limit resource.Scalar) resource.Scalar {
	if limit <= 0 {
		return amount
	}
	return min(amount, max(limit, resource.Whole(1)))
}

// clampBytes returns a measured size, but at most limit. 0 means no limit. Call it before the headroom is subtracted.
func clampBytes(total, limit uint64) uint64 {
	if limit == 0 {
		return total
	}
	return min(total, limit)
}

// clampMiB limits the constant of a failed probe, which has no headroom. limit is in bytes, and 0 means no limit.
func clampMiB(amount resource.Scalar, limit uint64) resource.Scalar {
	if limit == 0 {
		return amount
	}
	return min(amount, wholeMiB(limit))
}
