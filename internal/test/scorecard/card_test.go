package scorecard

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// repeats is the number of sets of run times for each workload. Their scatter tells a real change from chance.
const repeats = 3

// A card has the rows of workloads, by name.
type card map[string]row

// A row has the figures of one workload.
type row []figure

type figure struct {
	name   string
	values []int // one for each repeat
}

func (r row) index(name string) int {
	return slices.IndexFunc(r, func(f figure) bool { return f.name == name })
}

// add records the value of a figure in the next repeat.
func (r *row) add(name string, value float64) {
	at := r.index(name)
	if at < 0 {
		at = len(*r)
		*r = append(*r, figure{name: name})
	}

	f := &(*r)[at]
	f.values = append(f.values, int(math.RoundToEven(value)))
}

func (r row) String() string {
	var fields []string
	for _, f := range r {
		var values []string
		for _, value := range f.values {
			values = append(values, strconv.Itoa(value))
		}
		fields = append(fields, f.name+"="+strings.Join(values, ","))
	}
	return strings.Join(fields, " ")
}

// format returns a line for each of the entries that c has.
func (c card) format(entries []entry) string {
	var b strings.Builder
	for _, e := range entries {
		if figures, ok := c[e.name]; ok {
			fmt.Fprintln(&b, e.name, figures)
		}
	}
	return b.String()
}

func parseCard(text string) (card, error) {
	c := card{}
	for line := range strings.Lines(text) {
		name, figures, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name == "" {
			continue
		}
		if _, isKnown := c[name]; isKnown {
			return nil, fmt.Errorf("%s has two lines", name)
		}

		var err error
		if c[name], err = parseRow(figures); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return c, nil
}

func parseRow(text string) (r row, err error) {
	for field := range strings.FieldsSeq(text) {
		name, list, _ := strings.Cut(field, "=")
		values := strings.Split(list, ",")
		if len(values) != repeats {
			return nil, fmt.Errorf("%q must have %d values", field, repeats)
		}

		for _, digits := range values {
			value, err := strconv.ParseUint(digits, 10, 31)
			if err != nil {
				return nil, fmt.Errorf("%q must have whole numbers", field)
			}
			r.add(name, float64(value))
		}
	}

	if len(r) == 0 {
		return nil, errors.New("the line has no figures")
	}
	return r, nil
}
