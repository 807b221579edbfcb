package drf

// A TieBreak decides between siblings of equal share.
type TieBreak uint8

const (
	// LeastRecentlyServed puts the client first that was served longest ago, or never.
	LeastRecentlyServed TieBreak = iota
	// Count puts the client first that was served least often, as Mesos does.
	Count
	// LongestWaiting is like LeastRecentlyServed, but a new client waits only since it was added. So newcomers do not win every tie.
	LongestWaiting
)

// Bounds limits how large an [Orderer] can become.
type Bounds struct {
	Clients int // clients at a time
	Weights int // paths with a weight other than 1
	Depth   int // components of a path
}

// DefaultBounds applies unless WithBounds changes it.
var DefaultBounds = Bounds{Clients: 1 << 20, Weights: 1 << 20, Depth: 64}

// An Option changes one rule of an [Orderer].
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

// Exclude ignores the resource names of these indices in every share. Use it for scarce resources such as gpus.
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

// WithTieBreak chooses the second key of the order; the default is LeastRecentlyServed.
func WithTieBreak(t TieBreak) Option { return func(c *config) { c.tie = t } }

// WithStrictShare computes shares from units instead of thousandths, so that they round exactly as in Mesos.
func WithStrictShare() Option { return func(c *config) { c.strictShare = true } }

// WithLateWeightLost copies a fault of Mesos: an internal node without a client of its own keeps its old weight, if an order has
// used it already.
func WithLateWeightLost() Option { return func(c *config) { c.lateLost = true } }

// WithRescaling prevents that a blocked sibling starves a leaf. Before it sums the holdings of siblings, it scales them down to the
// smallest share among the siblings that can still take something.
func WithRescaling() Option { return func(c *config) { c.rescale = true } }

// WithFlat reads every path as one name, also if it has slashes. Use it for clients that are framework ids.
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

// Strict follows all rules of Mesos: WithTieBreak(Count), WithStrictShare and WithLateWeightLost.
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
