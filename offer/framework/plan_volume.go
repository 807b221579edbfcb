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
// finds them in the directory ID of its sandbox.
//
// If the agent has a volume with this ID, of the offer's role or else of a role above it, the task gets that one as it is. While it is
// in use, the task does not fit. Otherwise the plan creates an empty volume, on whichever agent is offered. So a task that needs the
// files of an earlier one must leave MiB at 0, or take only offers of the same machine.
//
// A new volume belongs to the offer's role. It is made of that role's reserved disk if possible, and else the plan reserves some. Disk of
// a parent role needs Capabilities.ReservationRefinement. The agent's own disk comes before a PATH disk. A MOUNT disk is taken only if
// MiB is its whole size.
//
// Mesos and older masters do not say that a volume is in use. There a launch with MiB then fails, and the disk for it stays reserved.
type Volume struct {
	ID  string
	MiB int // the size of a new volume; 0: create none, so the task fits only where the volume is
	// Shared lets several tasks use a new volume at once. Each of their frameworks needs Capabilities.SharedResources. Other volumes are
	// not offered while they are in use.
	Shared bool
}

// volume takes v. It creates v first if necessary.
func (s *stock) volume(v Volume) (got resource.Resources, err error) {
	if err := msg.ValidateID("volume", v.ID); err != nil {
		return got, fmt.Errorf("%w: %w", ErrCall, err)
	}
	if v.Shared && !s.mayShare {
		return got, fmt.Errorf("%w: volume %q is shared; set FrameworkInfo.Capabilities.SharedResources", ErrCall, v.ID)
	}
	got, found := take.Volume(s.left, v.ID, nil)
	if slices.Contains(s.busy, v.ID) || !found && (v.MiB == 0 || s.backfill) {
		return got, errNoRoom
	}
	if !found {
		if got, err = s.create(v); err != nil {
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
func (s *stock) create(v Volume) (volume resource.Resources, err error) {
	disk, err := s.diskFor(v)
	if err == nil && disk.Item(0).Owner() != s.role {
		disk, err = s.reserveForRole(disk)
	}
	if err != nil {
		return volume, err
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

// diskFor returns the best piece of disk for v. If those that are large enough cannot be used, the error says why.
func (s *stock) diskFor(v Volume) (disk resource.Resources, err error) {
	size, err := resource.FromAmounts(map[string]float64{"disk": float64(v.MiB)})
	if err != nil {
		return disk, fmt.Errorf("%w: volume %q: %w", ErrCall, v.ID, err)
	}
	if s.role == role.Default {
		return disk, errDefaultRole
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
			return resource.New(e)
		}
	}
	return disk, err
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
