package replicas

import (
	"slices"

	"github.com/proffer-go/proffer/resource"
)

// usable returns the part of an offer that a new replica may take. A labelled reservation is kept for somebody's task. A replica with a
// volume cannot take the role's other reservations either, because it could not add its labels to them.
func (z size) usable(offered resource.Resources) resource.Resources {
	if z.VolumeMiB > 0 {
		return offered.Unreserved().NonRevocable()
	}

	hasLabels := func(r resource.Reservation) bool { return len(r.Labels) > 0 }
	return offered.NonRevocable().Filter(func(e resource.Resource) bool {
		return !e.IsPersistentVolume() && !slices.ContainsFunc(e.Reservations, hasLabels)
	})
}

// find returns the resources for a new replica: its needs, its ports, and the disk for its volume.
func (z size) find(offered resource.Resources) (found resource.Resources, fits bool) {
	free := z.usable(offered)
	if found, fits = free.Reserved().Find(z.Needs); !fits { // reserved ones first, because other roles cannot use them
		found, fits = free.Find(z.Needs)
	}
	if !fits {
		return found, false
	}

	free = free.SubSaturating(found)
	ports, hasPorts := pickPorts(free, z.Ports)
	disk, hasDisk := pickDisk(free, z.VolumeMiB)
	return found.Add(ports).Add(disk), hasPorts && hasDisk
}

func pickPorts(free resource.Resources, count int) (ports resource.Resources, ok bool) {
	missing := uint64(count)
	for item := range free.Named("ports").Items() {
		if n := min(missing, item.Members()); n > 0 {
			ports = ports.Add(item.First(n))
			missing -= n
		}
	}
	return ports, missing == 0
}

// pickDisk returns one piece of disk that can become a volume.
func pickDisk(free resource.Resources, mib int) (disk resource.Resources, ok bool) {
	if mib == 0 {
		return disk, true
	}

	need := resource.Whole(int64(mib))
	for e := range free.Named("disk").All() {
		holdsFiles := e.Disk == nil || e.Disk.Source == nil || e.Disk.Source.Type <= resource.SourceMount
		fits := e.Scalar == need || e.Scalar > need && e.IsDivisible()
		if holdsFiles && fits {
			e.Scalar = need
			disk, err := resource.New(e)
			return disk, err == nil
		}
	}
	return disk, false
}

// pickedPorts returns the ports of a replica's resources, without the fixed ones.
func (z size) pickedPorts(uses resource.Resources) []int {
	return portsIn[int](uses.Named("ports").ToUnreserved().SubSaturating(z.Needs))
}

func portsIn[Port int | uint16](r resource.Resources) (list []Port) {
	ranges, _ := r.Ranges("ports")
	for span := range ranges.All() {
		for port := span.Begin; port <= span.End; port++ {
			list = append(list, Port(port))
		}
	}
	return list
}
