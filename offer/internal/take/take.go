// Package take chooses the part of an offer that covers a need. The result has the reservations of the offer.
package take

import (
	"github.com/proffer-go/proffer/resource"
)

// Plain reports whether any task may use e for a need of its name.
func Plain(e resource.Resource) bool { return e.Disk == nil && !e.Revocable }

// Amount returns an amount of a resource. Ports and members of sets count one each. Reserved resources come first, because other roles
// cannot use them.
func Amount(offered resource.Resources, name string, need resource.Scalar) (got resource.Resources, ok bool) {
	for _, reserved := range []bool{true, false} {
		for e := range offered.Items() {
			if need <= 0 || e.Name() != name || e.IsReserved() != reserved || !Plain(e.Resource()) {
				continue
			}
			var part resource.Resources
			if e.Kind() == resource.KindScalar {
				part = e.Resources().ShrinkTo(resource.SumQuantities(resource.Quantity{Name: name, Amount: need}), nil)
			} else {
				part = e.First(uint64((need + 999) / 1000))
			}
			got, need = got.Add(part), need-part.Quantity(name)
		}
	}
	return got, need <= 0
}

// Volume returns the volume with this id, mounted as at says. If at is nil, it is writable, and its path is its id.
// If several roles have one, it takes that of the lowest role.
func Volume(offered resource.Resources, id string, at *resource.Volume) (resource.Resources, bool) {
	var v resource.Resource
	for e := range offered.Items() {
		if e.VolumeID() == id && (v.Disk == nil || e.Owner().IsWithin(v.Owner())) {
			v = e.Resource().Clone()
		}
	}
	if v.Disk == nil {
		return resource.Resources{}, false
	}
	v.Disk.Volume = at
	if at == nil {
		v.Disk.Volume = &resource.Volume{ContainerPath: id, Mode: resource.ReadWrite}
	}
	got, err := resource.New(v)
	return got, err == nil
}
