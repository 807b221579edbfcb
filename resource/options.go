package resource

import "github.com/proffer-go/proffer/role"

// Option changes what a constructor or parser accepts.
type Option func(*options)

// ParseOption is another name for [Option].
type ParseOption = Option

type options struct {
	defaultRole role.Name
	dynamicBy   *string // nil: reservations in a text are static
	foreign     bool
	stored      bool
	summed      bool // the limits on inputs do not apply, because an entry of a collection may be a sum (docs/resources.md §2)
}

// WithDefaultRole reserves items without a role to r (STATIC). The default is "*": such items stay unreserved.
// If r is invalid, the first item that uses it causes an error.
func WithDefaultRole(r role.Name) Option { return func(o *options) { o.defaultRole = r } }

// DynamicBy makes the reservations of a text DYNAMIC ones of this principal; "" means none. So "cpus(db):2" becomes what an operator
// passes to reservation.Reserve or Unreserve. It has no effect on JSON, which states the type itself.
func DynamicBy(principal string) Option { return func(o *options) { o.dynamicBy = &principal } }

// ForeignNames switches off the checks of predefined names, for data of other systems. Then gpus
// may be fractional, ports may exceed 65535, a name may have any kind, and persistent volumes may be on BLOCK and RAW
// disks. In a text, names may have quotes, # and =.
func ForeignNames() Option { return func(o *options) { o.foreign = true } }

// Stored allows names with invisible characters. Use it for stored data: earlier versions accepted such names.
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
