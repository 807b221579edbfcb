package reservation

import (
	"fmt"

	"github.com/proffer-go/proffer/resource"
)

// A conversion removes consumed from a total and adds converted (docs/reservations.md §2).
type conversion struct {
	consumed, converted resource.Resources
	// gone, if set, must not be in the total afterwards.
	gone resource.Resources
}

// Convert is like [Apply] for an operation that was validated before, such as one that an agent gets from its master. It checks only that
// total contains the consumed resources, and that the amount of each resource stays the same.
//
// After an error total is returned unchanged. The error wraps ErrNotContained, ErrNotConserved, ErrNotReserved, ErrNotVolume,
// ErrAdditionalCopies, ErrAmount, ErrUnknownOp, or an error of package resource.
func Convert(total resource.Resources, op Op) (resource.Resources, error) {
	steps, err := conversions(op)
	if err != nil {
		return total, fmt.Errorf("%s: %w", Name(op), err)
	}
	after := total
	for _, s := range steps {
		if after, err = s.apply(after); err != nil {
			return total, fmt.Errorf("%s: %w", Name(op), err)
		}
	}
	if !sameTotals(total, after) {
		return total, fmt.Errorf("%s: %w: %s", Name(op), ErrNotConserved, cite(after))
	}
	return after, nil
}

func (s conversion) apply(total resource.Resources) (resource.Resources, error) {
	rest, err := total.Sub(s.consumed)
	if err != nil {
		return total, fmt.Errorf("needs %s, there is %s: %w", cite(s.consumed), cite(total), ErrNotContained)
	}
	after := rest.Add(s.converted)
	if !s.gone.IsEmpty() && after.Contains(s.gone) {
		return total, fmt.Errorf("%s: %w", cite(s.gone), ErrAdditionalCopies)
	}
	return after, nil
}

// conversions returns the steps of op, in order.
func conversions(op Op) ([]conversion, error) {
	switch op := op.(type) {
	case Reserve:
		return reserveSteps(op)
	case Unreserve:
		return eachStep(op.Resources, unreserveStep)
	case Create:
		return eachStep(op.Volumes, createStep)
	case Destroy:
		return eachStep(op.Volumes, destroyStep)
	case Resize:
		return resizeSteps(op)
	}
	return nil, ErrUnknownOp
}

func reserveSteps(op Reserve) ([]conversion, error) {
	source := op.Source
	if source.IsEmpty() {
		var err error
		if source, err = op.Resources.PopReservation(); err != nil {
			return nil, err
		}
	}
	return []conversion{{consumed: source, converted: op.Resources}}, nil
}

// eachStep makes one step for each entry, and for a shared entry one for each copy.
func eachStep(r resource.Resources, step func(resource.Resources) (conversion, error)) ([]conversion, error) {
	var steps []conversion
	for e, count := range r.All() {
		one, err := collect(e)
		if err != nil {
			return nil, err
		}
		s, err := step(one)
		if err != nil {
			return nil, err
		}
		for range count {
			steps = append(steps, s)
		}
	}
	return steps, nil
}

func unreserveStep(one resource.Resources) (conversion, error) {
	popped, err := one.PopReservation()
	return conversion{consumed: one, converted: popped}, err
}

func createStep(one resource.Resources) (conversion, error) {
	disk, err := madeOf(one)
	return conversion{consumed: disk, converted: one}, err
}

func destroyStep(one resource.Resources) (conversion, error) {
	disk, err := madeOf(one)
	return conversion{consumed: one, converted: disk, gone: one}, err
}

func resizeSteps(op Resize) ([]conversion, error) {
	before, err := collect(op.Volume)
	if err != nil {
		return nil, err
	}
	if op.Grow.IsEmpty() {
		return shrinkSteps(op, before)
	}
	added, ok := op.Grow.Scalar("disk")
	if !ok {
		return nil, fmt.Errorf("%w: %s is no disk to grow by", ErrAmount, cite(op.Grow))
	}
	after, err := sized(op.Volume, op.Volume.Scalar+added)
	if err != nil {
		return nil, err
	}
	return []conversion{{consumed: before.Add(op.Grow), converted: after}}, nil
}

func shrinkSteps(op Resize, before resource.Resources) ([]conversion, error) {
	if op.Shrink < 0 || op.Shrink > op.Volume.Scalar {
		return nil, fmt.Errorf("%w: %s to be freed of %s", ErrAmount, op.Shrink, cite(op.Volume))
	}
	freed, err := sized(plainDisk(op.Volume), op.Shrink)
	if err != nil {
		return nil, err
	}
	after, err := sized(op.Volume, op.Volume.Scalar-op.Shrink)
	if err != nil {
		return nil, err
	}
	return []conversion{{consumed: before, converted: after.Add(freed)}}, nil
}

// sized returns r with another amount.
func sized(r resource.Resource, amount resource.Scalar) (resource.Resources, error) {
	r.Scalar = amount
	return collect(r)
}

// collect makes a collection of entries. It accepts any kind for predefined names, because resources of other systems and stored ones
// may have it. Apply checks that.
func collect(rs ...resource.Resource) (resource.Resources, error) {
	return resource.Build([]resource.Option{resource.ForeignNames(), resource.Stored()}, rs...)
}

// plainDisk returns the disk that a volume was made from: only the source of the disk information stays
// (docs/reservations.md §3).
func plainDisk(r resource.Resource) resource.Resource {
	r.Shared = false
	if r.Disk == nil || r.Disk.Source == nil {
		r.Disk = nil
		return r
	}
	r.Disk = &resource.Disk{Source: r.Disk.Source}
	return r
}

// madeOf returns the disks that the volumes of one were made from.
func madeOf(one resource.Resources) (resource.Resources, error) {
	var disks []resource.Resource
	for e := range one.All() {
		if !e.IsPersistentVolume() {
			return one, fmt.Errorf("%w: no persistence: %s", ErrNotVolume, cite(e))
		}
		disks = append(disks, plainDisk(e))
	}
	return collect(disks...)
}

// sameTotals compares for each name the sum of scalars, or the union of ranges or sets. Shared resources count once.
func sameTotals(a, b resource.Resources) bool {
	if !a.ScalarQuantities().Equal(b.ScalarQuantities()) {
		return false
	}
	for _, r := range []resource.Resources{a, b} {
		compared := "" // each reservation of a port is an entry, and one comparison covers them all
		for e := range r.Items() {
			if e.Kind() == resource.KindScalar || e.Name() == compared {
				continue
			}

			if !sameAtoms(a, b, e.Name()) {
				return false
			}
			compared = e.Name()
		}
	}
	return true
}

func sameAtoms(a, b resource.Resources, name string) bool {
	ra, _ := a.Ranges(name)
	rb, _ := b.Ranges(name)
	sa, _ := a.Set(name)
	sb, _ := b.Set(name)
	return ra.Equal(rb) && sa.Equal(sb)
}
