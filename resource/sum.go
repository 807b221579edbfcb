package resource

// Sum is a mutable total of resources, for hot loops. Unlike [Resources.Add], it allocates no memory when it adds a scalar to an existing
// entry. The zero value is empty and ready to use. Only one goroutine may use a Sum, and it must not be copied after its first use.
type Sum struct {
	e, spare []entry
}

// Reset empties the sum, but keeps its memory for reuse.
func (s *Sum) Reset() { s.e = s.e[:0] }

// Add adds r, like Resources.Add.
func (s *Sum) Add(r Resources) {
	if len(r.e) == 0 {
		return
	}
	if s.inPlace(r.e) {
		return
	}
	s.spare = add(s.room(len(s.e)+len(r.e)), s.e, r.e)
	s.e, s.spare = s.spare, s.e[:0]
}

// Sub subtracts r. The error wraps ErrNotContained if the sum does not contain r, and then the sum is unchanged.
func (s *Sum) Sub(r Resources) error {
	if !contains(s.e, r.e) {
		return why(ErrNotContained, "%s does not hold %s", brief(s.View()), brief(r))
	}
	s.SubSaturating(r)
	return nil
}

// SubSaturating subtracts r, like Resources.SubSaturating.
func (s *Sum) SubSaturating(r Resources) {
	s.spare = sub(s.room(len(s.e)), s.e, r.e)
	s.e, s.spare = s.spare, s.e[:0]
}

// Contains reports whether the sum contains r.
func (s *Sum) Contains(r Resources) bool { return contains(s.e, r.e) }

// Resources returns a copy of the current sum.
func (s *Sum) Resources() Resources {
	if len(s.e) == 0 {
		return Resources{}
	}
	return Resources{e: append([]entry(nil), s.e...)}
}

// View returns the current sum without a copy. It is valid only until the sum changes.
func (s *Sum) View() Resources {
	if len(s.e) == 0 {
		return Resources{}
	}
	return Resources{e: s.e}
}

// inPlace adds b to existing entries. If an entry is missing, it changes nothing and returns false.
func (s *Sum) inPlace(b []entry) bool {
	i := 0
	for j := range b {
		for i < len(s.e) && s.e[i].m != b[j].m {
			i++
		}
		if i == len(s.e) || b[j].m.class != divisible {
			return false
		}
	}
	i = 0
	for j := range b {
		for s.e[i].m != b[j].m {
			i++
		}
		s.e[i] = s.e[i].plus(&b[j])
	}
	return true
}

// room returns an empty slice for n entries that shares no memory with the current entries.
func (s *Sum) room(n int) []entry {
	if cap(s.spare) < n || s.spare == nil {
		s.spare = make([]entry, 0, n+4)
	}
	return s.spare[:0]
}
