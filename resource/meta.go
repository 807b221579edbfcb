package resource

import (
	"cmp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/role"
)

// meta is the key of an entry: all but its value (docs/resources.md §7). Only entries with equal keys merge, or are subtracted from one
// another. A meta is immutable, and collections share it. compareMeta compares two of them, and is fast if both are the
// same pointer.
type meta struct {
	name  string
	owner role.Name // of the last reservation, "" unreserved
	kind  Kind
	rank  uint8 // of the plain predefined names, in byte order; 0 all others
	class class

	// key is the text of the diagnostic form between the name and the colon before the value, without the fields that
	// do not count. It decides the order of §7.
	key       string
	stack     []Reservation
	alloc     role.Name
	source    *DiskSource
	volumeID  string
	provider  string
	disk      bool
	persists  bool
	revocable bool
	shared    bool
}

// class says how entries of one key merge.
type class uint8

const (
	divisible class = iota // at most one entry per key; amounts add
	whole                  // any number of entries per key, taken whole (docs/reservations.md §3)
	counted                // shared: one entry per key and value, with a count (§4)
)

// The keys of plain predefined resources. They are static, so that most comparisons only compare pointers. Never write
// to them.
var (
	metaCPUs  = &meta{name: "cpus", key: ":", rank: 1}
	metaDisk  = &meta{name: "disk", key: ":", rank: 2}
	metaGPUs  = &meta{name: "gpus", key: ":", rank: 3}
	metaMem   = &meta{name: "mem", key: ":", rank: 4}
	metaPorts = &meta{name: "ports", key: ":", rank: 5, kind: KindRanges}
)

// plainMeta returns the static key of a predefined resource without reservation, allocation or other tags, or nil.
func plainMeta(name string, kind Kind) *meta {
	if kind == KindRanges {
		if name == "ports" {
			return metaPorts
		}
		return nil
	}
	if kind != KindScalar {
		return nil
	}
	switch name {
	case "cpus":
		return metaCPUs
	case "disk":
		return metaDisk
	case "gpus":
		return metaGPUs
	case "mem":
		return metaMem
	}
	return nil
}

// metaOf makes the key of r. It copies all that the caller could change later. d is a clone of r.Disk; nothing may
// change it after this call.
func metaOf(r *Resource, d *Disk) *meta {
	if d == nil && len(r.Reservations) == 0 && r.AllocationRole == "" && !r.Revocable && !r.Shared && r.ProviderID == "" {
		if m := plainMeta(r.Name, r.Kind); m != nil {
			return m
		}
	}
	m := &meta{
		name: r.Name, kind: r.Kind, stack: normalStack(r.Reservations), alloc: r.AllocationRole,
		provider: r.ProviderID, revocable: r.Revocable, shared: r.Shared, disk: d != nil,
	}
	if plain := plainMeta(r.Name, r.Kind); plain != nil {
		m.name = plain.name // equal strings compare faster if they share their memory
	}
	if d != nil {
		m.source = d.Source
		if d.Persistence != nil {
			m.persists, m.volumeID = true, d.Persistence.ID
		}
	}
	return m.finish(d.indivisible())
}

// finish sets the fields that are derived from others.
func (m *meta) finish(indivisible bool) *meta {
	if n := len(m.stack); n > 0 {
		m.owner = m.stack[n-1].Role
	}
	switch {
	case m.shared:
		m.class = counted
	case indivisible:
		m.class = whole
	}
	m.key = sortKey(m)
	return m
}

// restacked returns m with another reservation stack and allocation role.
func (m *meta) restacked(stack []Reservation, alloc role.Name) *meta {
	c := *m
	c.stack, c.alloc, c.owner, c.rank = stack, alloc, "", 0
	if len(stack) == 0 {
		c.stack = nil
		if alloc == "" && !m.disk && !m.revocable && !m.shared && m.provider == "" {
			if p := plainMeta(m.name, m.kind); p != nil {
				return p
			}
		}
	}
	return c.finish(m.class == whole)
}

// compareMeta orders keys by name, owner role, kind and the bytes of the diagnostic form without the ignored fields,
// then by the fields that this form does not show. It returns 0 for equal keys.
func compareMeta(a, b *meta) int {
	if a == b {
		return 0
	}
	if a.rank != 0 && b.rank != 0 {
		return int(a.rank) - int(b.rank)
	}
	if a.name != b.name {
		return strings.Compare(a.name, b.name)
	}
	if a.owner != b.owner {
		return strings.Compare(string(a.owner), string(b.owner))
	}
	if a.kind != b.kind {
		return int(a.kind) - int(b.kind)
	}
	if a.key != b.key {
		return strings.Compare(a.key, b.key)
	}
	return compareHidden(a, b)
}

// compareHidden compares all fields, for keys that print alike.
func compareHidden(a, b *meta) int {
	return cmp.Or(
		compareBool(a.revocable, b.revocable),
		compareBool(a.shared, b.shared),
		compareBool(a.disk, b.disk),
		compareBool(a.persists, b.persists),
		strings.Compare(a.volumeID, b.volumeID),
		strings.Compare(a.provider, b.provider),
		strings.Compare(string(a.alloc), string(b.alloc)),
		slices.CompareFunc(a.stack, b.stack, compareReservation),
		compareSource(a.source, b.source),
	)
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
