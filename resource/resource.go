package resource

import (
	"slices"

	"github.com/proffer-go/proffer/role"
)

// Resource is one entry of a [Resources] collection, as a plain struct: a name, a value and metadata. [New] builds a collection from such
// entries, and [Resources.All] yields them.
//
// Of the fields [Resource.Scalar], [Resource.Ranges] and [Resource.Set], fill only the one that [Resource.Kind] names. A Resource from an iterator
// shares its slices and pointers with the collection: only read them, or use [Resource.Clone] first.
type Resource struct {
	Name           string
	Kind           Kind
	Scalar         Scalar
	Ranges         Ranges
	Set            Set
	Reservations   []Reservation // a stack: the last one names the owner; empty if the resource is unreserved
	AllocationRole role.Name     // the role for which it is offered or used; "" if it is not allocated
	Disk           *Disk         // only for the name "disk"; nil for plain disk space
	Revocable      bool          // oversubscribed: the agent may take it back at any time
	Shared         bool          // a persistent volume that several tasks may use at once
	ProviderID     string        // Mesos compatibility: the resource provider, such as a storage plugin; "" for the agent itself
}

// Owner returns the role of the last reservation, or "" if r is unreserved.
func (r Resource) Owner() role.Name {
	if n := len(r.Reservations); n > 0 {
		return r.Reservations[n-1].Role
	}
	return ""
}

// IsReserved reports whether r is reserved for a role.
func (r Resource) IsReserved() bool { return len(r.Reservations) > 0 }

// IsDynamicallyReserved reports whether the last reservation is DYNAMIC.
func (r Resource) IsDynamicallyReserved() bool {
	n := len(r.Reservations)
	return n > 0 && r.Reservations[n-1].Type == Dynamic
}

// IsPersistentVolume reports whether r is a persistent volume, that is, whether [Disk.Persistence] is set.
func (r Resource) IsPersistentVolume() bool { return r.Disk != nil && r.Disk.Persistence != nil }

// IsDivisible reports whether r can be split, and merged with other entries. Persistent volumes, MOUNT and BLOCK disks, and RAW disks with
// an id are indivisible: a task takes all of one, or nothing.
func (r Resource) IsDivisible() bool { return !r.Shared && !r.Disk.indivisible() }

// IsEmpty reports whether the value is 0, or has no integers or members.
func (r Resource) IsEmpty() bool {
	switch r.Kind {
	case KindScalar:
		return r.Scalar == 0
	case KindRanges:
		return r.Ranges.IsEmpty()
	}
	return r.Set.IsEmpty()
}

// Quantity returns the amount of r, in thousandths: the scalar, or the number of integers or set members.
func (r Resource) Quantity() Scalar {
	switch r.Kind {
	case KindScalar:
		return r.Scalar
	case KindRanges:
		return count(r.Ranges.Size())
	}
	return count(uint64(r.Set.Len()))
}

// count returns n whole units as a Scalar, at most the largest int64.
func count(n uint64) Scalar {
	const most = uint64(1<<63-1) / 1000
	if n > most {
		return 1<<63 - 1
	}
	return Scalar(n * 1000)
}

// Equal reports whether r and s have the same name, value and metadata. It ignores [Disk.Volume] and [Persistence.Principal].
func (r Resource) Equal(s Resource) bool {
	return compareMeta(metaOf(&r, r.Disk.Clone()), metaOf(&s, s.Disk.Clone())) == 0 && r.Scalar == s.Scalar &&
		r.Ranges.Equal(s.Ranges) && r.Set.Equal(s.Set)
}

// Clone returns a copy that can be changed without an effect on r.
func (r Resource) Clone() Resource {
	r.Reservations = normalStack(r.Reservations)
	r.Disk = r.Disk.Clone()
	return r
}

// String formats r for logs and errors. The result is not meant to be parsed.
func (r Resource) String() string {
	for i := range r.Reservations {
		if len(r.Reservations[i].Labels) > 1 { // built by hand, perhaps: print the normal form
			r.Reservations = normalStack(r.Reservations)
			break
		}
	}
	return string(appendResource(nil, &r))
}

// WithReservations returns a copy of r whose reservations are replaced by stack. It does not validate them.
func (r Resource) WithReservations(stack ...Reservation) Resource {
	r.Reservations = normalStack(stack)
	return r
}

func normalStack(stack []Reservation) []Reservation {
	if len(stack) == 0 {
		return nil
	}
	out := slices.Clone(stack)
	for i := range out {
		out[i] = out[i].normal()
	}
	return out
}
