package drf

// A Pool computes dominant shares without a [Sorter]. It holds the totals of a cluster, and shares are fractions of these totals. The zero
// value is an empty cluster, in which every share is 0.
type Pool struct {
	totals  Vec
	by      []float64 // by index of the name: the divisor, 0 where the name does not count
	strict  bool
	options *config // NewPool's, for SetTotals; nil: none
}

// NewPool returns a Pool for a cluster with the totals t. Of the options, only [Exclude] and [WithStrictShare] have an effect.
func NewPool(t *Vec, opts ...Option) Pool {
	c := newConfig(opts)
	p := Pool{options: &c}
	p.set(t, &c)
	return p
}

// SetTotals replaces the totals and keeps the options. It allocates only if t has more resources than any earlier totals.
func (p *Pool) SetTotals(t *Vec) {
	c := p.options
	if c == nil {
		c = new(config)
	}
	p.set(t, c)
}

// Share returns the weighted dominant share: the largest fraction of any resource, divided by the weight.
// It has the same bits on every platform, because only two divisions use floats, and both are correctly
// rounded. Equal fractions give equal shares if quantities are below 2^53.
func (p *Pool) Share(held *Vec, weight float64) float64 {
	most := p.largest(held.N[:min(len(p.by), inline)], 0)
	if len(held.More) > 0 {
		most = max(most, p.largest(held.More, inline))
	}
	if weight == 1 {
		return most
	}
	return most / weight
}

// SlimShare is like [Pool.Share], for holdings in a [Slim].
func (p *Pool) SlimShare(held *Slim, weight float64) float64 {
	largest := p.largest(held.n[:], 0)
	if r := held.rest; r != nil {
		largest = max(largest, p.largest(r.N[:], 0), p.largest(r.More, inline))
	}
	return largest / weight
}

// largest is the largest fraction among the names from first on.
func (p *Pool) largest(quantities []int64, first int) float64 {
	most := 0.0
	for i, q := range quantities {
		if q > 0 {
			most = max(most, p.part(first+i, q))
		}
	}
	return most
}

func (p *Pool) part(i int, q int64) float64 {
	if i >= len(p.by) || p.by[i] == 0 {
		return 0
	}
	if p.strict {
		return (float64(q) / 1000) / p.by[i]
	}
	return float64(q) / p.by[i]
}

// set replaces the totals, reusing the memory of the old ones.
func (p *Pool) set(t *Vec, c *config) {
	p.strict = c.strictShare
	p.totals.Reset()
	p.totals.Add(t)
	p.by = p.by[:0]
	for i := range t.Len() {
		p.by = append(p.by, c.divisor(i, t.Get(i)))
	}
	for len(p.by) > 0 && p.by[len(p.by)-1] == 0 { // so that Share reads fewer amounts
		p.by = p.by[:len(p.by)-1]
	}
}

func (c *config) divisor(i int, total int64) float64 {
	switch {
	case total <= 0, i < len(c.excluded) && c.excluded[i]:
		return 0
	case c.strictShare:
		return float64(total) / 1000
	default:
		return float64(total)
	}
}

func (p *Pool) clone() Pool {
	return Pool{totals: p.totals.Clone(), by: append([]float64(nil), p.by...), strict: p.strict, options: p.options}
}
