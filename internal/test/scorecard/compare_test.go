package scorecard

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
)

// harm puts a value on a scale on which a rise of 1 matters to users.
func (f figure) harm(value int) float64 {
	const floor = 20 // ratios of small counts and short waits mean little

	switch kind, _, _ := strings.Cut(f.name, ":"); kind {
	case "utilization":
		return -float64(value) / 5
	case "slots":
		return -float64(value) / 10
	case "service": // what exceeds the fair share may go to others
		return -float64(min(value, 100)) / 15
	case "spread":
		return -float64(value)
	case "wasted":
		return math.Log2(float64(value + 2))
	case "jobs":
		return -math.Log(float64(value+floor)) / math.Log(1.3)
	default: // waits and declines
		return math.Log2(float64(value + floor))
	}
}

func (f figure) median() int { return slices.Sorted(slices.Values(f.values))[repeats/2] }

// harms returns the harm in the best and in the worst repeat.
func (f figure) harms() (best, worst float64) {
	low, high := f.harm(slices.Min(f.values)), f.harm(slices.Max(f.values))
	return min(low, high), max(low, high)
}

// isWorseThan reports whether the median of f is much worse, and the repeats of the two lie further apart than they scatter.
func (f figure) isWorseThan(other figure) bool {
	const rounding = 1e-9 // logarithms differ in their last bit between processors

	best, worst := f.harms()
	otherBest, otherWorst := other.harms()
	scatter := (worst - best + otherWorst - otherBest) / 2

	matters := f.harm(f.median())-f.harm(other.median()) > 1-rounding
	isClear := best-otherWorst > scatter+rounding
	return matters && isClear
}

// A verdict names the figures of one workload that have clearly changed.
type verdict struct{ losses, gains []string }

func compare(before, after row) (v verdict, err error) {
	isSame := func(a, b figure) bool { return a.name == b.name }
	if !slices.EqualFunc(before, after, isSame) {
		return v, errors.New("the baseline lacks this workload, or has other figures for it")
	}

	for i, is := range after {
		was := before[i]
		change := fmt.Sprintf("%s %d → %d", is.name, was.median(), is.median())
		switch {
		case is.isWorseThan(was):
			v.losses = append(v.losses, change)
		case was.isWorseThan(is):
			v.gains = append(v.gains, change)
		}
	}
	return v, nil
}

func (v verdict) String() string {
	list := func(changes []string) string { return cmp.Or(strings.Join(changes, ", "), "none") }
	return fmt.Sprintf("losses: %s; gains: %s", list(v.losses), list(v.gains))
}

// counts has numbers of workloads. One with a trade-off counts as worse and as better.
type counts struct{ all, worse, better int }

func (c *counts) add(v verdict) {
	c.all++
	c.worse += min(len(v.losses), 1)
	c.better += min(len(v.gains), 1)
}

func (c counts) String() string {
	return fmt.Sprintf("%d of %d workloads have a loss, and %d a gain", c.worse, c.all, c.better)
}

// summarize has a line for each family that has changed, and one for all workloads.
func summarize(verdicts map[string]verdict) string {
	var total counts
	byFamily := map[string]*counts{}
	for name, v := range verdicts { // any order: they only add
		family := path.Dir(name)
		if byFamily[family] == nil {
			byFamily[family] = &counts{}
		}

		byFamily[family].add(v)
		total.add(v)
	}

	var b strings.Builder
	for _, family := range slices.Sorted(maps.Keys(byFamily)) {
		if c := byFamily[family]; c.worse+c.better > 0 {
			fmt.Fprintf(&b, "%s: %v\n", family, c)
		}
	}
	fmt.Fprintf(&b, "in all: %v", total)
	return b.String()
}
