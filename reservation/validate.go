package reservation

import (
	"fmt"
	"path"
	"strings"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// validate checks op, which has its allocation roles already: first the rules for its type, then those for resources in use.
func validate(total resource.Resources, op Op, c Context) error {
	if err := validateKind(total, op, c); err != nil {
		return err
	}
	all, err := parts(op)
	if err != nil {
		return err
	}
	return resource.ValidateUse(all)
}

func validateKind(total resource.Resources, op Op, c Context) error {
	switch op := op.(type) {
	case Reserve:
		return validateReserve(op, c)
	case Unreserve:
		return validateUnreserve(op)
	case Create:
		return validateCreate(total, op, c)
	case Destroy:
		return validateDestroy(op, c)
	case Resize:
		return validateResize(op, c)
	}
	return ErrUnknownOp
}

// validateReserve checks the rules that Reserve documents.
func validateReserve(op Reserve, c Context) error {
	for r := range op.Resources.All() {
		if err := validateReserved(r, c); err != nil {
			return fmt.Errorf("%w: %s", err, cite(r))
		}
	}
	if op.Source.IsEmpty() {
		return nil
	}
	return validateSource(op)
}

func validateReserved(r resource.Resource, c Context) error {
	if !r.IsDynamicallyReserved() {
		return ErrNotDynamic
	}
	top := r.Reservations[len(r.Reservations)-1]
	switch {
	case !c.principalIs(top.Principal):
		return c.wrongPrincipal(top.Principal)
	case !c.Operator && r.AllocationRole != top.Role:
		return fmt.Errorf("%w: allocated to %s, reserved to %s", ErrRole, r.AllocationRole, top.Role)
	case r.Revocable:
		return ErrRevocable
	case r.IsPersistentVolume():
		return ErrVolume
	}
	return nil
}

// principalIs accepts the caller's principal, and anything from an unknown caller.
func (c Context) principalIs(p *string) bool {
	return c.Principal == nil || p != nil && *p == *c.Principal
}

// wrongPrincipal returns the error for a principal that principalIs rejects. The HTTP server fills in a framework's missing principal,
// but the scheduler never learns that, and so leaves it out of its operations.
func (c Context) wrongPrincipal(p *string) error {
	if p != nil || c.Operator {
		return ErrPrincipal
	}
	return fmt.Errorf("%w: it is missing; set FrameworkInfo.Principal to %q, and name it in operations that you build yourself",
		ErrPrincipal, *c.Principal)
}

// validateSource checks that all entries of source have the same reservations, and likewise those of resources, and that the two differ
// in nothing else. The reservations that differ must be DYNAMIC.
func validateSource(op Reserve) error {
	common, err := resource.ReservationAncestor(op.Source, op.Resources)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrSource, err)
	}
	for _, part := range []resource.Resources{op.Source, op.Resources} {
		for r := range part.All() {
			for _, v := range r.Reservations[len(common):] {
				if v.Type != resource.Dynamic {
					return fmt.Errorf("%w: the one to %s cannot be exchanged: %s", ErrNotDynamic, v.Role, cite(r))
				}
			}
		}
	}
	return nil
}

// validateUnreserve checks the rules that Unreserve documents.
func validateUnreserve(op Unreserve) error {
	for r := range op.Resources.All() {
		switch {
		case !r.IsReserved():
			return fmt.Errorf("%w: %s", ErrNotReserved, cite(r))
		case !r.IsDynamicallyReserved():
			return fmt.Errorf("%w: %s", ErrNotDynamic, cite(r))
		case r.IsPersistentVolume():
			return fmt.Errorf("%w: destroy it first: %s", ErrVolume, cite(r))
		}
	}
	return nil
}

// validateCreate checks the rules that Create documents.
func validateCreate(total resource.Resources, op Create, c Context) error {
	taken := takenIDs(op.Volumes, total, c.Volumes)
	for r, count := range op.Volumes.All() {
		if err := validateNewVolume(r, c); err != nil {
			return fmt.Errorf("%w: %s", err, cite(r))
		}
		// One by one: two identical shared volumes are one entry of the collection.
		id := keyOf(r)
		if count > 1 || taken[id] {
			return fmt.Errorf("%w: %q of role %s: %s", ErrDuplicateID, id.id, id.owner, cite(r))
		}
		taken[id] = true
	}
	return nil
}

// takenIDs says for each wanted volume whether an existing one has its owner role and id.
func takenIDs(wanted resource.Resources, existing ...resource.Resources) map[volumeKey]bool {
	taken := map[volumeKey]bool{}
	for key := range volumeIDs(wanted) { // any order: it fills a map
		taken[key] = false
	}

	for _, r := range existing {
		for e := range r.Items() {
			key := volumeKey{owner: e.Owner(), id: e.VolumeID()}
			if _, isWanted := taken[key]; isWanted && e.IsPersistentVolume() {
				taken[key] = true
			}
		}
	}
	return taken
}

func validateNewVolume(r resource.Resource, c Context) error {
	if err := checkVolume(r); err != nil {
		return err
	}
	switch {
	case r.Disk.Volume.HostPath != "":
		return fmt.Errorf("%w: a host path is given", ErrNotVolume)
	case !isInside(r.Disk.Volume.ContainerPath):
		return fmt.Errorf("%w: the container path must be relative and stay inside the sandbox", ErrNotVolume)
	case !r.IsReserved():
		return ErrNotReserved
	case r.Revocable:
		return ErrRevocable
	case !c.principalIs(r.Disk.Persistence.Principal):
		return c.wrongPrincipal(r.Disk.Persistence.Principal)
	case r.Shared && !c.Operator && !c.SharedCapable:
		return fmt.Errorf("%w: the framework cannot handle them", ErrShared)
	}
	return nil
}

// checkVolume accepts a persistent volume that is mounted for writing.
func checkVolume(r resource.Resource) error {
	switch {
	case !r.IsPersistentVolume():
		return fmt.Errorf("%w: no persistence", ErrNotVolume)
	case r.Disk.Volume == nil:
		return fmt.Errorf("%w: no volume, so no container path", ErrNotVolume)
	case r.Disk.Volume.Mode != resource.ReadWrite:
		return fmt.Errorf("%w: its mode must be RW", ErrNotVolume)
	}
	return nil
}

// isInside reports whether a relative container path stays within its directory.
func isInside(p string) bool {
	clean := path.Clean(p)
	return p != "" && !path.IsAbs(p) && clean != ".." && !strings.HasPrefix(clean, "../")
}

// validateDestroy checks the rules that Destroy documents. Convert checks that the volume exists.
func validateDestroy(op Destroy, c Context) error {
	for r := range op.Volumes.All() {
		if err := checkVolume(r); err != nil {
			return fmt.Errorf("%w: %s", err, cite(r))
		}
		if c.inUse(r) {
			return fmt.Errorf("%w: %s", ErrInUse, cite(r))
		}
	}
	return nil
}

// validateResize checks the rules that Resize documents. There are no volumes on BLOCK and RAW disks.
func validateResize(op Resize, c Context) error {
	v := op.Volume
	switch {
	case op.Grow.IsEmpty() && op.Shrink == 0:
		return fmt.Errorf("%w: neither grown nor shrunk: %s", ErrAmount, cite(v))
	case !op.Grow.IsEmpty() && op.Shrink != 0:
		return fmt.Errorf("%w: both grown and shrunk: %s", ErrAmount, cite(v))
	case !v.IsPersistentVolume():
		return fmt.Errorf("%w: no persistence: %s", ErrNotVolume, cite(v))
	case v.Shared:
		return fmt.Errorf("%w: %s", ErrShared, cite(v))
	case v.ProviderID != "":
		return fmt.Errorf("%w: the agent cannot resize what is another provider's: %s", ErrProvider, cite(v))
	case c.inUse(v):
		return fmt.Errorf("%w: %s", ErrInUse, cite(v))
	case !plainDisk(v).IsDivisible():
		return fmt.Errorf("%w: %s", ErrIndivisible, cite(v))
	}
	if op.Grow.IsEmpty() {
		return validateShrink(op)
	}
	return validateGrow(op)
}

func validateShrink(op Resize) error {
	if op.Shrink < 0 || op.Shrink >= op.Volume.Scalar {
		return fmt.Errorf("%w: %s to be freed must be above 0 and below %s; destroy the volume to free all of it: %s",
			ErrAmount, op.Shrink, op.Volume.Scalar, cite(op.Volume))
	}
	return nil
}

// validateGrow checks that the added disk is part of the same disk as the volume.
func validateGrow(op Resize) error {
	own, err := collect(plainDisk(op.Volume))
	if err != nil {
		return err
	}
	if joined := own.Add(op.Grow); joined.Len() != 1 {
		return fmt.Errorf("%w: %s does not join the disk of %s", ErrIndivisible, cite(op.Grow), cite(op.Volume))
	}
	return nil
}

// volumeKey names a volume within one agent.
type volumeKey struct {
	owner role.Name
	id    string
}

func keyOf(r resource.Resource) volumeKey {
	return volumeKey{owner: r.Owner(), id: r.Disk.Persistence.ID}
}

// volumeIDs returns the owner role and id of each volume.
func volumeIDs(all ...resource.Resources) map[volumeKey]bool {
	ids := map[volumeKey]bool{}
	for _, r := range all {
		for v := range r.PersistentVolumes().All() {
			ids[keyOf(v)] = true
		}
	}
	return ids
}
