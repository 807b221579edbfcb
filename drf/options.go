package drf

// A TieBreak decides the order of siblings with equal shares. Choose one with [WithTieBreak]. Remaining ties are broken by name.
type TieBreak uint8

const (
	// LeastRecentlyServed prefers the client whose last Grant is oldest. Clients that were never served come first. It is the default.
	LeastRecentlyServed TieBreak = iota
	// Count prefers the client with the fewest calls of Grant. Mesos compatibility: [Strict] selects it.
	Count
	// LongestWaiting is like LeastRecentlyServed, but a new client counts as waiting since it was added, so it does not win every tie.
	LongestWaiting
)

// Bounds limits the size of a [Sorter]. A call that would exceed a bound returns [ErrTooMany]. Set the bounds with [WithBounds].
type Bounds struct {
	Clients int // number of clients
	Weights int // number of paths with a weight other than 1
	Depth   int // number of components in a path
}

// DefaultBounds applies unless WithBounds changes it.
var DefaultBounds = Bounds{Clients: 1 << 20, Weights: 1 << 20, Depth: 64}

// An Option configures [New], [NewRandom] or [NewPool].
type Option func(*config)

type config struct {
	excluded    []bool // by index of the name
	tie         TieBreak
	strictShare bool
	lateLost    bool
	rescale     bool
	flat        bool
	bounds      Bounds
}

// Exclude leaves the resources with these [Vec] indices out of all shares. Use it for a scarce resource, such as GPUs, where holding even
// one would give a client a high share.
func Exclude(names ...int) Option {
	return func(c *config) {
		for _, i := range names {
			for len(c.excluded) <= i {
				c.excluded = append(c.excluded, false)
			}
			if i >= 0 {
				c.excluded[i] = true
			}
		}
	}
}

// WithTieBreak sets how siblings with equal shares are ordered. The default is [LeastRecentlyServed].
func WithTieBreak(t TieBreak) Option { return func(c *config) { c.tie = t } }

// WithStrictShare computes shares from whole units instead of thousandths, which changes only their floating-point rounding.
// Mesos compatibility: it makes shares round exactly as in Mesos.
func WithStrictShare() Option { return func(c *config) { c.strictShare = true } }

// WithLateWeightLost ignores a new weight for a path that has descendants but no client of its own, once Ascend has used the old weight.
// Mesos compatibility: it reproduces a bug of Mesos.
func WithLateWeightLost() Option { return func(c *config) { c.lateLost = true } }

// WithRescaling keeps a client from starving because its sibling holds much of another resource.
//
// Suppose "eng/web" holds all CPUs, and "eng/ml" waits for GPUs. By default "eng" then has a share of 1, so other teams get every GPU. With
// this option, a parent's share is computed after scaling each child's holdings down to the lowest share among the children that can still
// use resources: those that are active and not blocked ([Sorter.SetBlocked]).
//
// It favours a parent with many sub-roles, because the parent's share is 0 while any such child holds nothing. On 20 slots, a parent with
// 50 busy sub-roles gets 19 instead of 10, beside a parent with one. So do not use it if tenants can create their own sub-roles.
func WithRescaling() Option { return func(c *config) { c.rescale = true } }

// WithFlat turns off the hierarchy: a slash in a path is an ordinary character, and all clients are siblings. Use it if the paths are
// arbitrary ids.
func WithFlat() Option { return func(c *config) { c.flat = true } }

// WithBounds replaces DefaultBounds. A field that is 0 or less keeps its default.
func WithBounds(b Bounds) Option {
	return func(c *config) {
		if b.Clients > 0 {
			c.bounds.Clients = b.Clients
		}
		if b.Weights > 0 {
			c.bounds.Weights = b.Weights
		}
		if b.Depth > 0 {
			c.bounds.Depth = b.Depth
		}
	}
}

// Strict combines WithTieBreak([Count]), [WithStrictShare] and [WithLateWeightLost]. Mesos compatibility: use it only to reproduce the
// order of Mesos.
func Strict() Option {
	return func(c *config) {
		c.tie, c.strictShare, c.lateLost = Count, true, true
	}
}

func newConfig(opts []Option) config {
	c := config{bounds: DefaultBounds}
	for _, o := range opts {
		o(&c)
	}
	return c
}
