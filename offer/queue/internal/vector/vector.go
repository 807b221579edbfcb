// Package vector has amounts of resources as plain numbers, and sets of small numbers.
package vector

import (
	"fmt"
	"iter"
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

// Set is a set of small numbers.
type Set []uint64

func (s Set) Has(i int) bool { return i>>6 < len(s) && s[i>>6]&(1<<(i&63)) != 0 }

func (s *Set) Add(i int) {
	for len(*s) <= i>>6 {
		*s = append(*s, 0)
	}
	(*s)[i>>6] |= 1 << (i & 63)
}

func (s Set) Remove(i int) {
	if i>>6 < len(s) {
		s[i>>6] &^= 1 << (i & 63)
	}
}

func (s Set) IsEmpty() bool { return !s.Meets(s) }

// Fill makes s the numbers below n.
func (s *Set) Fill(n int) {
	for *s = (*s)[:0]; n > 0; n -= 64 {
		*s = append(*s, 1<<min(n, 64)-1)
	}
}

// Join adds the numbers of t.
func (s *Set) Join(t Set) {
	for i, word := range t {
		if i == len(*s) {
			*s = append(*s, 0)
		}
		(*s)[i] |= word
	}
}

// All yields the numbers of s. The loop may remove them.
func (s Set) All(yield func(int) bool) { s.Outside(nil)(yield) }

// NextMissing returns the least number from i on that s does not have.
func (s Set) NextMissing(i int) int {
	for ; i>>6 < len(s); i = (i | 63) + 1 {
		if missing := ^s[i>>6] >> (i & 63); missing != 0 {
			return i + bits.TrailingZeros64(missing)
		}
	}
	return i
}

// Meets reports whether s and t have a number in common.
func (s Set) Meets(t Set) bool {
	for i := range min(len(s), len(t)) {
		if s[i]&t[i] != 0 {
			return true
		}
	}
	return false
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

// Subtract removes the numbers of t.
func (s Set) Subtract(t Set) {
	for i := range min(len(s), len(t)) {
		s[i] &^= t[i]
	}
}

// CountCommon returns how many numbers are in s and in t.
func (s Set) CountCommon(t Set) (n int) {
	for i := range min(len(s), len(t)) {
		n += bits.OnesCount64(s[i] & t[i])
	}
	return n
}

// Common yields the numbers that are in s and in t.
func (s Set) Common(t Set) iter.Seq[int] { return s.masked(t, 0) }

// Outside yields the numbers of s that are not in t.
func (s Set) Outside(t Set) iter.Seq[int] { return s.masked(t, ^uint64(0)) }

// masked yields the numbers of s that t has, after the bits of flip are turned over in each of its words.
func (s Set) masked(t Set, flip uint64) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, word := range s {
			mask := flip
			if i < len(t) {
				mask ^= t[i]
			}
			for word &= mask; word != 0; word &= word - 1 {
				if !yield(i<<6 + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}

// IsWithin reports whether t has all numbers of s.
func (s Set) IsWithin(t Set) bool { return s.CountCommon(t) == s.CountCommon(s) }
