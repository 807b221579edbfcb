package quota

import (
	"iter"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// entry is the quota of one role, and the sum of its children's guarantees.
type entry struct {
	c     Config
	below resource.Quantities
}

// chunks are entries in pieces, sorted by role. After an update the old and the new tree share the unchanged pieces. The names alone
// decide where a piece begins, so equal entries always make equal chunks.
type chunks []piece

// A piece is a run of entries.
type piece struct {
	entries    []entry
	guaranteed int // how many of them have a guarantee
}

func (p piece) first() role.Name { return p.entries[0].c.Role }

// begins reports whether role n begins a piece. About one of 64 roles does.
func begins(n role.Name) bool {
	h := uint32(2166136261)
	for i := range len(n) {
		h = (h ^ uint32(n[i])) * 16777619
	}
	return (h^h>>15)&63 == 0
}

// count returns the number of entries, and of those with a guarantee.
func (cs chunks) count() (all, guaranteed int) {
	for _, p := range cs {
		all += len(p.entries)
		guaranteed += p.guaranteed
	}
	return all, guaranteed
}

// all yields the quota of each entry, sorted by role.
func (cs chunks) all() iter.Seq[Config] {
	return func(yield func(Config) bool) {
		for _, p := range cs {
			for i := range p.entries {
				if !yield(p.entries[i].c) {
					return
				}
			}
		}
	}
}

// guaranteed is like all, but yields only the quotas with a guarantee. It skips pieces without a guarantee.
func (cs chunks) guaranteed() iter.Seq[Config] {
	return func(yield func(Config) bool) {
		for _, p := range cs {
			for i, left := 0, p.guaranteed; left > 0; i++ {
				c := &p.entries[i].c
				if c.Guarantees.IsEmpty() {
					continue
				}

				if !yield(*c) {
					return
				}
				left--
			}
		}
	}
}

func (cs chunks) find(n role.Name) (entry, bool) {
	i, exact := slices.BinarySearchFunc(cs, n, func(p piece, n role.Name) int { return compareNames(p.first(), n) })
	if !exact {
		i--
	}
	if i < 0 {
		return entry{}, false
	}
	j, ok := slices.BinarySearchFunc(cs[i].entries, n, func(e entry, n role.Name) int { return compareNames(e.c.Role, n) })
	if !ok {
		return entry{}, false
	}
	return cs[i].entries[j], true
}

// change is the change of one role's entry by an update.
type change struct {
	role       role.Name
	config     *Config // nil: stays
	less, more resource.Quantities
}

func (x change) apply(e entry) entry {
	if x.config != nil {
		e.c = *x.config
	}
	e.below = e.below.Sub(x.less).Add(x.more)
	return e
}

// changes returns the changes that list makes to roles and their parents, one for each role, sorted by role. Role "" is the top level.
func (cs chunks) changes(list []Config) []change {
	all := make([]change, 0, 2*len(list))
	for i := range list {
		c := &list[i]
		old, _ := cs.find(c.Role)
		parent, _ := c.Role.Parent()
		all = append(all, change{role: c.Role, config: c}, change{role: parent, less: old.c.Guarantees, more: c.Guarantees})
	}
	slices.SortStableFunc(all, func(a, b change) int { return strings.Compare(string(a.role), string(b.role)) })
	out := all[:0]
	for _, x := range all {
		if k := len(out) - 1; k >= 0 && out[k].role == x.role {
			if x.config != nil {
				out[k].config = x.config
			}
			out[k].less, out[k].more = out[k].less.Add(x.less), out[k].more.Add(x.more)
			continue
		}
		out = append(out, x)
	}
	return out
}

// with applies changes. fits is true if every changed role is guaranteed at least as much as its children together.
func (cs chunks) with(changes []change) (next chunks, fits bool) {
	w := writer{out: make(chunks, 0, len(cs)+1)}
	fits = true
	put := func(e entry) {
		fits = fits && e.c.Guarantees.Contains(e.below)
		if !e.c.IsDefault() {
			w.add(e)
		}
	}
	for i := range max(len(cs), 1) {
		var p piece
		if i < len(cs) {
			p = cs[i]
		}
		n := len(changes)
		if i+1 < len(cs) {
			n, _ = slices.BinarySearchFunc(changes, cs[i+1].first(), func(x change, n role.Name) int { return compareNames(x.role, n) })
		}
		if n == 0 {
			w.share(p)
			continue
		}

		old := p.entries
		for _, x := range changes[:n] {
			for len(old) > 0 && old[0].c.Role < x.role {
				w.add(old[0])
				old = old[1:]
			}
			e := entry{c: Config{Role: x.role}}
			if len(old) > 0 && old[0].c.Role == x.role {
				e, old = old[0], old[1:]
			}
			put(x.apply(e))
		}
		for _, e := range old {
			w.add(e)
		}
		changes = changes[n:]
	}
	if len(w.out) == 0 {
		return nil, fits
	}
	return w.out, fits
}

// writer puts entries into chunks, in their order.
type writer struct {
	out chunks
	own bool // the last piece is not shared
}

func (w *writer) add(e entry) {
	if len(w.out) == 0 || begins(e.c.Role) {
		w.out = append(w.out, piece{})
	}

	last := &w.out[len(w.out)-1]
	if !w.own {
		last.entries = slices.Clip(last.entries) // so append copies them
		w.own = true
	}

	last.entries = append(last.entries, e)
	if !e.c.Guarantees.IsEmpty() {
		last.guaranteed++
	}
}

// share adds a whole piece without a copy.
func (w *writer) share(p piece) {
	if len(p.entries) == 0 {
		return
	}
	if len(w.out) == 0 || begins(p.first()) {
		w.out = append(w.out, p)
		w.own = false
		return
	}
	for _, e := range p.entries {
		w.add(e)
	}
}
