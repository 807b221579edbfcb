package queue

import (
	"fmt"
	"iter"
	"math/bits"

	"github.com/proffer-go/proffer/resource"
)

// vec has an amount for each resource, by the index of its name, in thousandths. Amounts beyond its end are 0.
type vec []int64

// The indices of the names that every queue knows.
const (
	cpus = iota
	mem
	gpus
	knownNames
)

const (
	whole = 1000    // one cpu, or one device
	huge  = 1 << 60 // more than any cluster has; a few such amounts still have a sum
)

func (v vec) get(i int) int64 {
	if i < len(v) {
		return v[i]
	}
	return 0
}

func (v *vec) widen(n int) {
	for len(*v) < n {
		*v = append(*v, 0)
	}
}

func (v *vec) add(i int, amount int64) {
	v.widen(i + 1)
	(*v)[i] += amount
}

// addTimes adds n times d.
func (v *vec) addTimes(d vec, n int64) {
	v.widen(len(d))
	sum := *v
	for i, amount := range d {
		sum[i] += n * amount
	}
}

func (v vec) isZero() bool {
	for _, amount := range v {
		if amount != 0 {
			return false
		}
	}
	return true
}

// holds reports whether v has every resource of needs. Other resources do not matter, even if they are overdrawn.
func (v vec) holds(needs vec) bool {
	for i, need := range needs {
		if need > 0 && v.get(i) < need {
			return false
		}
	}
	return true
}

// times returns amount × n, at most huge.
func times(amount int64, n int) int64 {
	if hi, lo := bits.Mul64(uint64(amount), uint64(n)); hi == 0 && lo < huge {
		return int64(lo)
	}
	return huge
}

// often returns how often need fits into free, up to most.
func often(free, need int64, most int) int {
	switch {
	case free < need:
		return 0
	case most <= 1 || free >= times(need, most):
		return most
	}
	return int(free / need)
}

// leading returns x with only its n leading bits. Amounts that agree in them are alike.
func leading(x int64, n int) int64 {
	drop := max(bits.Len64(uint64(x))-n, 0)
	return x >> drop << drop
}

// names maps each resource name to an index, so that amounts can be compared as numbers.
type names struct {
	index map[string]int
	list  []string
}

// maxNames is the largest number of different resource names of agents, jobs and quota.
const maxNames = 256

func newNames() names {
	return names{map[string]int{"cpus": cpus, "mem": mem, "gpus": gpus}, []string{"cpus", "mem", "gpus"}}
}

// roomFor returns an error if these names would be too many.
func (n *names) roomFor(list iter.Seq[string]) error {
	fresh := map[string]bool{}
	for name := range list {
		if _, known := n.index[name]; !known {
			fresh[name] = true
		}
	}
	if len(n.list)+len(fresh) > maxNames {
		return fmt.Errorf("the queue has %d resource names, and %d is the maximum: %w", len(n.list), maxNames, ErrTooMany)
	}
	return nil
}

// of returns the index of a name. A new name gets the next one.
func (n *names) of(name string) int {
	i, known := n.index[name]
	if !known {
		i = len(n.list)
		n.index[name], n.list = i, append(n.list, name)
	}
	return i
}

// quantities returns the positive amounts of v, for callers.
func (n *names) quantities(v vec) resource.Quantities {
	list := make([]resource.Quantity, 0, 8)
	for i, amount := range v {
		if amount > 0 {
			list = append(list, resource.Quantity{Name: n.list[i], Amount: resource.Scalar(amount)})
		}
	}
	return resource.SumQuantities(list...)
}

// text returns an amount such as "cpus:2".
func (n *names) text(i int, amount int64) string {
	return fmt.Sprintf("%s:%s", n.list[i], resource.Scalar(amount))
}

// set is a set of small numbers.
type set []uint64

func (s set) has(i int) bool { return i>>6 < len(s) && s[i>>6]&(1<<(i&63)) != 0 }

func (s *set) add(i int) {
	for len(*s) <= i>>6 {
		*s = append(*s, 0)
	}
	(*s)[i>>6] |= 1 << (i & 63)
}

func (s set) remove(i int) {
	if i>>6 < len(s) {
		s[i>>6] &^= 1 << (i & 63)
	}
}

func (s set) isEmpty() bool { return !s.meets(s) }

// fill makes s the numbers below n.
func (s *set) fill(n int) {
	for *s = (*s)[:0]; n > 0; n -= 64 {
		*s = append(*s, 1<<min(n, 64)-1)
	}
}

// join adds the numbers of t.
func (s *set) join(t set) {
	for i, word := range t {
		if i == len(*s) {
			*s = append(*s, 0)
		}
		(*s)[i] |= word
	}
}

// all yields the numbers of s. The loop may remove them.
func (s set) all(yield func(int) bool) {
	for i, word := range s {
		for ; word != 0; word &= word - 1 {
			if !yield(i<<6 + bits.TrailingZeros64(word)) {
				return
			}
		}
	}
}

// meets reports whether s and t have a number in common.
func (s set) meets(t set) bool {
	for i := range min(len(s), len(t)) {
		if s[i]&t[i] != 0 {
			return true
		}
	}
	return false
}

// without removes element i of list. The last element takes its place.
func without[T any](list []T, i int) []T {
	last := len(list) - 1
	list[i] = list[last]
	clear(list[last:])
	return list[:last]
}
