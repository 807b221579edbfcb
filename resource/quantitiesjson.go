package resource

import (
	"maps"
	"slices"
	"strings"
)

// MarshalJSON writes {"cpus":{"value":1.5},…}, sorted by name, as the Mesos v1 API writes maps of scalars.
func (q Quantities) MarshalJSON() ([]byte, error) { return appendJSONAmounts(nil, q.q), nil }

// UnmarshalJSON reads the JSON of MarshalJSON, and also plain numbers instead of {"value": n}. The last of duplicate
// names counts, and zeros are dropped. It accepts any name that a resource may have, also if the text form cannot hold
// it. A string, such as "cpus:4;mem:8Gi", is read by [ParseQuantities]. Errors are *ParseError, and leave q unchanged.
func (q *Quantities) UnmarshalJSON(b []byte) error { return unmarshalSetting(b, q, options{}) }

func (q *Quantities) unmarshal(b []byte, o options) error {
	qs, err := decodeAmounts(string(b), false, o)
	if err == nil {
		*q = Quantities{q: tally(qs)}
	}
	return err
}

// MarshalJSON writes the same form as [Quantities.MarshalJSON], including limits of 0.
func (l Limits) MarshalJSON() ([]byte, error) { return appendJSONAmounts(nil, l.q), nil }

// UnmarshalJSON reads the same JSON as for Quantities, but keeps zeros. The error wraps ErrTooSmall if a nonzero limit rounds to
// zero. A string, such as "cpus:4;gpus:0", is read by [ParseLimits].
func (l *Limits) UnmarshalJSON(b []byte) error { return unmarshalSetting(b, l, options{}) }

func (l *Limits) unmarshal(b []byte, o options) error {
	qs, err := decodeAmounts(string(b), true, o)
	if err != nil {
		return err
	}
	s, err := sortLimits(qs)
	if err == nil {
		*l = Limits{q: s}
	}
	return err
}

func appendJSONAmounts(b []byte, qs []Quantity) []byte {
	b = append(b, '{')
	for i, x := range qs {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(appendString(b, x.Name), `:{"value":`...)
		b = append(x.Amount.append(b), '}')
	}
	return append(b, '}')
}

// decodeAmounts reads an object of amounts. The last of duplicate names counts, also if it is null.
func decodeAmounts(text string, limits bool, o options) ([]Quantity, error) {
	p := newScanner(text)
	if p.ReadNull() {
		return nil, p.End()
	}
	amounts := map[string]Scalar{}
	err := p.Object(func(name string, off int) error {
		if p.ReadNull() {
			delete(amounts, name)
			return nil
		}
		err := checkName(name)
		if err == nil && !o.stored {
			err = visible("name", name)
		}
		if err != nil {
			return at(off, err)
		}
		if _, again := amounts[name]; !again && len(amounts) == MaxItems {
			return at(off, why(ErrTooMany, "more than %d names", MaxItems))
		}
		s, err := p.amountOrObject(limits)
		amounts[strings.Clone(name)] = s // do not keep the text in memory
		return err
	})
	if err == nil {
		err = p.End()
	}
	if err != nil {
		return nil, err
	}
	out := make([]Quantity, 0, len(amounts))
	for _, name := range slices.Sorted(maps.Keys(amounts)) {
		out = append(out, Quantity{name, amounts[name]})
	}
	return out, nil
}

// amountOrObject reads n or {"value": n}.
func (p *scanner) amountOrObject(resource bool) (Scalar, error) {
	if p.Peek() == '{' {
		return p.scalar(resource)
	}
	return p.amount(resource)
}
