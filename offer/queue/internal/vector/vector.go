// Package vector has amounts of resources as plain numbers.
package vector

import (
	"fmt"
	"math/bits"

	"github.com/proffer-go/proffer/resource"
)

// Vec has an amount for each resource, by the index of its name, in thousandths. Amounts beyond its end are 0.
type Vec []int64

// Huge is more than any cluster has; a few such amounts still have a sum.
const Huge = 1 << 60

func (v Vec) At(i int) int64 {
	if i < len(v) {
		return v[i]
	}
	return 0
}

func (v *Vec) Widen(n int) {
	for len(*v) < n {
		*v = append(*v, 0)
	}
}

func (v *Vec) Add(i int, amount int64) {
	v.Widen(i + 1)
	(*v)[i] += amount
}

// AddTimes adds n times d.
func (v *Vec) AddTimes(d Vec, n int64) {
	v.Widen(len(d))
	sum := *v
	for i, amount := range d {
		sum[i] += n * amount
	}
}

// Lower makes sure that no amount of v is above that of w, which is not longer.
func (v Vec) Lower(w Vec) {
	for i, amount := range w {
		v[i] = min(v[i], amount)
	}
}

// Holds reports whether v has every resource of needs. Other resources do not matter, even if they are overdrawn.
func (v Vec) Holds(needs Vec) bool {
	for i, need := range needs {
		if need > 0 && v.At(i) < need {
			return false
		}
	}
	return true
}

// IsZero reports whether all amounts are 0.
func (v Vec) IsZero() bool {
	for _, amount := range v {
		if amount != 0 {
			return false
		}
	}
	return true
}

// Times returns amount × n, at most Huge.
func Times(amount int64, n int) int64 {
	if hi, lo := bits.Mul64(uint64(amount), uint64(n)); hi == 0 && lo < Huge {
		return int64(lo)
	}
	return Huge
}

// Often returns how often need fits into free, up to most.
func Often(free, need int64, most int) int {
	switch {
	case free < need:
		return 0
	case most <= 1 || free >= Times(need, most):
		return most
	}
	return int(free / need)
}

// Leading returns x with only its n leading bits. Amounts that agree in them are alike.
func Leading(x int64, n int) int64 {
	drop := max(bits.Len64(uint64(x))-n, 0)
	return x >> drop << drop
}

// Names maps each resource name to an index, so that amounts can be compared as numbers.
type Names struct {
	Index map[string]int
	List  []string
}

// Of returns the index of a name. A new name gets the next one.
func (n *Names) Of(name string) int {
	i, known := n.Index[name]
	if !known {
		i = len(n.List)
		n.Index[name], n.List = i, append(n.List, name)
	}
	return i
}

// Quantities returns the positive amounts of v, for callers.
func (n *Names) Quantities(v Vec) resource.Quantities {
	list := make([]resource.Quantity, 0, 8)
	for i, amount := range v {
		if amount > 0 {
			list = append(list, resource.Quantity{Name: n.List[i], Amount: resource.Scalar(amount)})
		}
	}
	return resource.SumQuantities(list...)
}

// Text returns an amount such as "cpus:2".
func (n *Names) Text(i int, amount int64) string {
	return fmt.Sprintf("%s:%s", n.List[i], resource.Scalar(amount))
}

// Equal reports whether v and w have the same amounts.
func Equal(v, w Vec) bool {
	for i := range max(len(v), len(w)) {
		if v.At(i) != w.At(i) {
			return false
		}
	}
	return true
}

// HasRoom reports whether values, which are negated free amounts, have room for v.
func (v Vec) HasRoom(values Vec) bool {
	for r, need := range v {
		if need > -values.At(r) {
			return false
		}
	}
	return true
}
