// Package take chooses the part of an offer that covers a need. The result has the reservations of the offer.
package take

import (
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Plain reports whether any task may use e for a need of its name.
func Plain(e resource.Resource) bool { return e.Disk == nil && !e.Revocable }

// Amount returns an amount of a resource, as [resource.Resources.Fit] chooses it for the role of the offer. If the offer has too little,
// it returns all that there is, and false.
func Amount(offered resource.Resources, name string, need resource.Scalar) (got resource.Resources, ok bool) {
	got, ok = offered.Fit(lowestOwner(offered), resource.SumQuantities(resource.Quantity{Name: name, Amount: need}))
	if !ok {
		got = offered.Named(name).Filter(Plain)
	}
	return got, ok
}

// lowestOwner returns a role that may use all of an offer, whose reservations belong to its role and that role's ancestors.
func lowestOwner(offered resource.Resources) (lowest role.Name) {
	for e := range offered.Items() {
		if len(e.Owner()) > len(lowest) {
			lowest = e.Owner()
		}
	}
	return lowest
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
