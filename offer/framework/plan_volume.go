package framework

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer/internal/take"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Volume is a persistent volume that a task needs; pass it to [Planner.Launch]. Its files stay on the agent when the task ends. The task
// finds them in its sandbox (its working directory), in a subdirectory named ID.
//
// If the agent has a volume with this ID, of the offer's role or else of a role above it, the task gets that one as it is. While it is in
// use and not shared, the task does not fit. If its directory is missing on the agent, the launch fails. If the agent has no such volume,
// the plan creates a new one, on whichever agent is offered. So a task that needs the files of an earlier one must leave MiB at 0, or take
// only offers of the same machine.
//
// A new volume belongs to the offer's role. It is made of that role's reserved disk if possible, and else the plan reserves some. Disk of
// a parent role needs Capabilities.ReservationRefinement. The agent's own disk comes before a PATH disk. A MOUNT disk is taken only if
// MiB is its whole size. The order of a task's volumes does not matter: the largest chooses first, and if the others then do not fit,
// the plan tries other assignments, up to a limit that only many volumes on many disks reach.
//
// Masters of Mesos do not report that a volume is in use. With them, a launch that sets MiB then fails, and the
// disk for it stays reserved.
type Volume struct {
	ID  string // names the volume; unique for one role on one agent
	MiB int    // the size if the volume must be created; with 0, the task fits only where the volume exists
	// Shared lets several tasks use a new volume at once. Each of their frameworks needs Capabilities.SharedResources. Other volumes are
	// not offered while they are in use.
	Shared bool
}

// maxDeadEnds bounds the search for the disks of one task's volumes, which is bin packing.
const maxDeadEnds = 200

// volumes takes the volumes of one task, creating them if necessary. It leaves the disk that the task needs beside them.
func (s *stock) volumes(list []Volume, sandbox resource.Resources) (resource.Resources, error) {
	largestFirst := slices.SortedFunc(slices.Values(list), func(a, b Volume) int {
		return cmp.Or(cmp.Compare(b.MiB, a.MiB), cmp.Compare(a.ID, b.ID))
	})

	search := diskSearch{sandbox: sandbox}
	rest, got, err := search.place(*s, largestFirst)
	if err != nil && search.deadEnds >= maxDeadEnds { // the caller may know an order that fits at once
		rest, got, err = search.place(*s, list)
	}

	if err == nil {
		*s = rest
	}
	return got, err
}

// diskSearch assigns volumes to disks by backtracking.
type diskSearch struct {
	sandbox  resource.Resources
	deadEnds int
}

// place takes the volumes from s, and returns the rest of s. If no assignment fits, the error is that of the preferred one.
func (d *diskSearch) place(s stock, list []Volume) (rest stock, got resource.Resources, err error) {
	if len(list) == 0 {
		if _, fits := s.cover(d.sandbox); !fits {
			return s, got, errNoRoom
		}
		return s, got, nil
	}

	sources, firstErr := s.sourcesFor(list[0])
	for _, source := range sources {
		next := s
		volume, err := next.volume(list[0], source)
		if err != nil {
			return s, got, err
		}

		if rest, got, err = d.place(next, list[1:]); err == nil {
			return rest, got.Add(volume), nil
		}

		firstErr = cmp.Or(firstErr, err)
		d.deadEnds++
		if d.deadEnds >= maxDeadEnds {
			break
		}
	}
	return s, got, firstErr
}

// sourcesFor returns the existing volume v, or else the pieces of disk that it can be made of. Without any, it returns an error.
func (s *stock) sourcesFor(v Volume) ([]resource.Resources, error) {
	if err := msg.ValidateID("volume", v.ID); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCall, err)
	}
	if v.Shared && !s.mayShare {
		return nil, fmt.Errorf("%w: volume %q is shared; set FrameworkInfo.Capabilities.SharedResources", ErrCall, v.ID)
	}
	if slices.Contains(s.busy, v.ID) {
		return nil, errNoRoom
	}

	if existing, found := take.Volume(s.left, v.ID, nil); found {
		return []resource.Resources{existing}, nil
	}
	if v.MiB == 0 || s.backfill {
		return nil, errNoRoom
	}
	return s.disksFor(v)
}

// volume takes v. It creates v first if source is only disk.
func (s *stock) volume(v Volume, source resource.Resources) (got resource.Resources, err error) {
	got = source
	if source.PersistentVolumes().IsEmpty() {
		if got, err = s.create(v, source); err != nil {
			return got, err
		}
	}

	s.remove(got)
	if got.Shared().IsEmpty() {
		s.busy = append(s.busy, v.ID)
	}
	return got, nil
}

// create makes v from one piece of disk.
func (s *stock) create(v Volume, disk resource.Resources) (volume resource.Resources, err error) {
	if disk.Item(0).Owner() != s.role {
		if disk, err = s.reserveForRole(disk); err != nil {
			return volume, err
		}
	}

	e := disk.Item(0).Resource().Clone()
	e.Shared, e.Disk = v.Shared, cmp.Or(e.Disk, &resource.Disk{})
	e.Disk.Persistence = &resource.Persistence{ID: v.ID, Principal: s.principal}
	e.Disk.Volume = &resource.Volume{ContainerPath: v.ID, Mode: resource.ReadWrite}
	if volume, err = resource.New(e); err != nil {
		return volume, fmt.Errorf("%w: volume %q: %w", ErrCall, v.ID, err)
	}
	s.convert(disk, volume, msg.Create(volume))
	return volume, nil
}

// disksFor returns the pieces of disk for v, the best first. If those that are large enough cannot be used, the error says why.
func (s *stock) disksFor(v Volume) (disks []resource.Resources, err error) {
	size, err := resource.FromAmounts(map[string]float64{"disk": float64(v.MiB)})
	if err != nil {
		return nil, fmt.Errorf("%w: volume %q: %w", ErrCall, v.ID, err)
	}
	if s.role == role.Default {
		return nil, errDefaultRole
	}
	need := size.Quantity("disk")
	var large []resource.Resource
	for e := range s.left.All() {
		if e.Name == "disk" && e.Scalar >= need && !e.IsPersistentVolume() && !e.Revocable && sourceOf(e) <= resource.SourceMount {
			large = append(large, e)
		}
	}
	slices.SortStableFunc(large, s.compareDisks)
	err = errNoRoom
	for _, e := range large {
		switch {
		case e.IsReserved() && e.Owner() != s.role && !s.mayRefine:
			err = fmt.Errorf("%w: volume %q would need disk of role %s, where other roles would get its files; "+
				"set FrameworkInfo.Capabilities.ReservationRefinement", ErrCall, v.ID, e.Owner())
		case !e.IsDivisible() && e.Scalar != need:
			err = fmt.Errorf("%w: volume %q would need a MOUNT disk, which cannot be divided; set MiB to %v", ErrCall, v.ID, e.Scalar)
		default:
			e.Scalar = need
			disk, err := resource.New(e)
			if err != nil {
				return nil, err
			}
			disks = append(disks, disk)
		}
	}

	if len(disks) == 0 {
		return nil, err
	}
	return disks, nil
}

// compareDisks puts the better disk for a new volume first.
func (s *stock) compareDisks(a, b resource.Resource) int {
	if x, y := s.isOthers(a.Reservations), s.isOthers(b.Reservations); x && !y {
		return 1
	} else if y && !x {
		return -1
	}
	return cmp.Or(cmp.Compare(sourceOf(a), sourceOf(b)), cmp.Compare(len(b.Owner()), len(a.Owner()))) // a nearer role has a longer name
}

// sourceOf returns 0 for the agent's own disk.
func sourceOf(e resource.Resource) resource.SourceType {
	if e.Disk == nil || e.Disk.Source == nil {
		return 0
	}
	return e.Disk.Source.Type
}
