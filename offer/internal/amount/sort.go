package amount

import (
	"cmp"
	"slices"
)

// SortBy is a stable sort that asks for each cost once.
func SortBy[T any](list []T, costOf func(T) float64) {
	if len(list) < 2 {
		return
	}
	type key struct {
		cost  float64
		place int
	}
	keys, old := make([]key, len(list)), slices.Clone(list)
	for i, x := range list {
		keys[i] = key{costOf(x), i}
	}
	slices.SortFunc(keys, func(x, y key) int { return cmp.Or(cmp.Compare(x.cost, y.cost), x.place-y.place) })
	for i, k := range keys {
		list[i] = old[k.place]
	}
}
