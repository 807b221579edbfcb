package drf

import "slices"

// inline is the number of quantities a Vec holds without a slice of its own. Add, Sub and Contains spell them out, because the
// compiler unrolls no loop.
const inline = 8

// A Vec has one amount for each kind of resource, in thousandths: 1000 is one CPU, or one MiB. The caller gives each resource name an
// index. Index i is stored in N[i] if it is below 8, and otherwise in More[i-8]. Amounts beyond the end of More are 0, and the zero value
// is empty.
//
// A copy by assignment shares More with the original. Use [Vec.Clone] if you will modify either.
type Vec struct {
	N    [inline]int64
	More []int64
}

// Get returns the amount at index i, or 0 if i is beyond the end of v. i must not be negative.
func (v *Vec) Get(i int) int64 {
	switch {
	case i < inline:
		return v.N[i]
	case i-inline < len(v.More):
		return v.More[i-inline]
	default:
		return 0
	}
}

// Set sets the amount at index i to q, and grows More if necessary. i must not be negative.
func (v *Vec) Set(i int, q int64) {
	if i < inline {
		v.N[i] = q
		return
	}
	v.grow(i - inline + 1)
	v.More[i-inline] = q
}

// Add adds d to v in place. It does not check for overflow.
func (v *Vec) Add(d *Vec) {
	a, b := &v.N, &d.N
	a[0] += b[0]
	a[1] += b[1]
	a[2] += b[2]
	a[3] += b[3]
	a[4] += b[4]
	a[5] += b[5]
	a[6] += b[6]
	a[7] += b[7]

	if len(d.More) == 0 {
		return
	}
	v.grow(len(d.More))
	for i, q := range d.More {
		v.More[i] += q
	}
}

// Sub subtracts d from v in place. Amounts can become negative.
func (v *Vec) Sub(d *Vec) {
	a, b := &v.N, &d.N
	a[0] -= b[0]
	a[1] -= b[1]
	a[2] -= b[2]
	a[3] -= b[3]
	a[4] -= b[4]
	a[5] -= b[5]
	a[6] -= b[6]
	a[7] -= b[7]

	if len(d.More) == 0 {
		return
	}
	v.grow(len(d.More))
	for i, q := range d.More {
		v.More[i] -= q
	}
}

// IsZero reports whether every quantity is 0.
func (v *Vec) IsZero() bool {
	for _, q := range v.More {
		if q != 0 {
			return false
		}
	}
	return v.N == [inline]int64{}
}

// Equal reports whether v and d hold the same quantities, however long their More is.
func (v *Vec) Equal(d *Vec) bool {
	if v.N != d.N {
		return false
	}
	for i := range max(len(v.More), len(d.More)) {
		if v.Get(inline+i) != d.Get(inline+i) {
			return false
		}
	}
	return true
}

// Contains reports whether v has at least as much of every resource as d.
func (v *Vec) Contains(d *Vec) bool {
	a, b := &v.N, &d.N
	if a[0] < b[0] || a[1] < b[1] {
		return false
	}
	if a[2] < b[2] || a[3] < b[3] {
		return false
	}
	if a[4] < b[4] || a[5] < b[5] {
		return false
	}
	if a[6] < b[6] || a[7] < b[7] {
		return false
	}

	for i := range max(len(v.More), len(d.More)) {
		if v.Get(inline+i) < d.Get(inline+i) {
			return false
		}
	}
	return true
}

// Len returns the number of amounts that v stores, which is at least 8. All amounts from that index on are 0.
func (v *Vec) Len() int { return inline + len(v.More) }

// Clone returns a copy that shares nothing with v.
func (v *Vec) Clone() Vec { return Vec{N: v.N, More: slices.Clone(v.More)} }

// Reset sets every amount to 0, and keeps the allocated memory.
func (v *Vec) Reset() {
	v.N = [inline]int64{}
	clear(v.More)
}

func (v *Vec) grow(n int) {
	for len(v.More) < n {
		v.More = append(v.More, 0)
	}
}
