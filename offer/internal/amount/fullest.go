package amount

import (
	"cmp"
	"slices"
)

// FullestFirst sorts agents by what they have free, and keeps the order of equal ones. A long list has mostly empty agents, so these
// are only moved to its end.
func FullestFirst[T any](agents []T, free func(T) int64) {
	var most int64
	for _, g := range agents {
		most = max(most, free(g))
	}
	var others []T
	for i, g := range slices.Backward(agents) {
		if free(g) == most {
			agents[i+len(others)] = g
		} else {
			others = append(others, g)
		}
	}
	slices.Reverse(others)
	slices.SortStableFunc(others, func(x, y T) int { return cmp.Compare(free(x), free(y)) })
	copy(agents, others)
}
