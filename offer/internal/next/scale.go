package next

import (
	"cmp"
	"math"

	"github.com/proffer-go/proffer/offer/internal/amount"
)

// scale turns the results of the function of SetShare into fractions of the cluster.
type scale struct {
	version    uint64  // of the totals
	zero, unit float64 // the share of nothing, and see Unit
}

// Unit returns what the whole cluster adds to a share, or 1 if that is 0.
func (o *Order) Unit() float64 {
	if o.share == nil {
		return 1
	}
	if o.scale.unit == 0 || o.scale.version != o.Version {
		zero := o.ShareOf(&nothing)
		o.scale = scale{o.Version, zero, cmp.Or(math.Abs(o.ShareOf(&o.totals)-zero), 1)}
	}
	return o.scale.unit
}

// Fraction is ShareOf on a scale from 0 to 1. A trace of the dominant share gives a size to what the function of SetShare does not count.
func (o *Order) Fraction(v *amount.Vec) float64 {
	const trace = 1. / 4096
	dominant := o.pool.Share(v, 1)
	if o.share == nil {
		return dominant
	}
	unit := o.Unit()
	own := (o.ShareOf(v) - o.scale.zero) / unit
	return own + float64(trace*(dominant-own))
}
