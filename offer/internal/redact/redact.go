// Package redact lets a master ask its allocator for reasons that omit what the reader may not see.
package redact

import "github.com/proffer-go/proffer/role"

// A Reader is who gets a reason. The zero value sees everything.
//
// A reason about a role may always name that role and its ancestors, because the question contains these names.
type Reader struct {
	HidesRole  func(role.Name) bool
	HidesQuota func(role.Name) bool
}

// SeesRole reports whether a reason may have the name, the usage and the reservations of a role.
func (r Reader) SeesRole(name role.Name) bool {
	return r.HidesRole == nil || !r.HidesRole(name)
}

// SeesQuota reports whether it may also have the guarantee and the limit of that role.
func (r Reader) SeesQuota(name role.Name) bool {
	return r.SeesRole(name) && (r.HidesQuota == nil || !r.HidesQuota(name))
}

// MostNamed is how many of the first roles with quota a reason lists after a failover.
const MostNamed = 3
