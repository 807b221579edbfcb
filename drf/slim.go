package drf

import "math"

// slim is the number of quantities a Slim holds without a Vec of its own.
const slim = 4

// A Slim is like a [Vec], but needs less than half the memory if only the indices 0 to 3 are used. Use it if you store very many vectors.
// Higher indices are stored in a Vec that is allocated on first use. The zero value is empty.
//
// A copy by assignment shares that Vec with the original. Use [Slim.Clone] if you will modify either.
type Slim struct {
	n    [slim]int64
	rest *Vec // names from 4 on, each at its own index; nil: never held any
}

// Get returns the amount at index i, or 0 if it was never set. i must not be negative.
func (s *Slim) Get(i int) int64 {
	switch {
	case i < slim:
		return s.n[i]
	case s.rest == nil:
		return 0
	default:
		return s.rest.Get(i)
	}
}

// Set sets the amount at index i to q. i must not be negative.
func (s *Slim) Set(i int, q int64) {
	switch {
	case i < slim:
		s.n[i] = q
	case s.rest != nil || q != 0:
		s.others().Set(i, q)
	}
}

// Add adds d to s in place. It does not check for overflow.
func (s *Slim) Add(d *Vec) {
	for i := range s.n {
		s.n[i] += d.N[i]
	}
	if d.hasOthers() {
		tail := d.others()
		s.others().Add(&tail)
	}
}

// Sub subtracts d from s in place. Amounts can become negative.
func (s *Slim) Sub(d *Vec) {
	for i := range s.n {
		s.n[i] -= d.N[i]
	}
	if d.hasOthers() {
		tail := d.others()
		s.others().Sub(&tail)
	}
}

// AddSigned calls Add, or Sub if sign is negative.
func (s *Slim) AddSigned(d *Vec, sign int) {
	if sign < 0 {
		s.Sub(d)
		return
	}
	s.Add(d)
}

// IsZero reports whether every quantity is 0.
func (s *Slim) IsZero() bool { return s.n == [slim]int64{} && (s.rest == nil || s.rest.IsZero()) }

// Equal reports whether s and d hold the same quantities.
func (s *Slim) Equal(d *Vec) bool {
	v := s.View()
	return v.Equal(d)
}

// View returns the amounts as a Vec that may share memory with s. Do not modify it, or use it after s has changed.
func (s *Slim) View() Vec {
	var v Vec
	if s.rest != nil {
		v = *s.rest
	}
	copy(v.N[:slim], s.n[:])
	return v
}

// Vec returns what s holds as a Vec that shares nothing with s.
func (s *Slim) Vec() Vec {
	v := s.View()
	return v.Clone()
}

// Clone returns a copy that shares nothing with s.
func (s *Slim) Clone() Slim {
	c := *s
	if s.rest != nil {
		rest := s.rest.Clone()
		c.rest = &rest
	}
	return c
}

func (s *Slim) others() *Vec {
	if s.rest == nil {
		s.rest = new(Vec)
	}
	return s.rest
}

// overflow returns a name for which d is negative, or for which s would overflow with d added and back removed; -1 if there is no
// such name.
func (s *Slim) overflow(d, back *Vec) int {
	held := s.View()
	for i, q := range d.N {
		if q < 0 || q > math.MaxInt64-(held.N[i]-back.N[i]) {
			return i
		}
	}
	for i, q := range d.More {
		if q < 0 || q > math.MaxInt64-(held.Get(inline+i)-back.Get(inline+i)) {
			return inline + i
		}
	}
	return -1
}

// hasOthers reports whether v may hold anything of names that a Slim has no place for.
func (v *Vec) hasOthers() bool {
	return [inline - slim]int64(v.N[slim:]) != [inline - slim]int64{} || len(v.More) > 0
}

// others returns v without the names that a Slim has in place. It shares memory with v.
func (v *Vec) others() Vec {
	tail := *v
	clear(tail.N[:slim])
	return tail
}
