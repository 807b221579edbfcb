package resource

import "github.com/proffer-go/proffer/role"

// Option changes what a constructor or parser accepts.
type Option func(*options)

type options struct {
	defaultRole role.Name
	dynamicBy   *string // nil: reservations in a text are static
	foreign     bool
	stored      bool
	summed      bool // the limits on inputs do not apply, because an entry of a collection may be a sum
}

// WithDefaultRole statically reserves every parsed item that names no role for r. The default is "*", which leaves such items unreserved.
// If r is invalid, the first item that uses it causes an error.
func WithDefaultRole(r role.Name) Option { return func(o *options) { o.defaultRole = r } }

// DynamicBy makes the reservations in a text dynamic instead of static. principal is the authenticated user who makes them, or "" for none.
// Use it to parse the resources of a reservation.Reserve or Unreserve operation, such as "cpus(db):2". It has no effect on JSON, where each
// reservation has its own type.
func DynamicBy(principal string) Option { return func(o *options) { o.dynamicBy = &principal } }

// ForeignNames disables the checks of the predefined names. Use it for data of other systems, and for the needs of a job in a queue, where
// "ports:2" means any two ports.
//
// With it, gpus may be fractional, ports may exceed 65535, any name may have any kind, and persistent volumes may be on BLOCK and RAW
// disks. In a text, names may contain quotes, # and =.
func ForeignNames() Option { return func(o *options) { o.foreign = true } }

// Stored allows names with invisible characters, such as a no-break space.
//
// Compatibility: earlier releases accepted such names, so use it for data that they may have stored.
func Stored() Option { return func(o *options) { o.stored = true } }

func gather(opts []Option) options {
	if len(opts) == 0 {
		return options{defaultRole: role.Default}
	}
	o := options{defaultRole: role.Default}
	for _, f := range opts {
		if f != nil {
			f(&o)
		}
	}
	return o
}
