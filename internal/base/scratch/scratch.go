// Package scratch builds lists in the memory of earlier lists. It is for checks that read the whole state of a machine after every step,
// and should produce no garbage.
//
// It is not safe for concurrent use. A new list overwrites the earlier list in the same memory. Until then, the earlier list keeps its
// values alive.
package scratch

import (
	"maps"
	"slices"
)

// Entry is a key of a map with its value.
type Entry[K comparable, V any] struct {
	Key   K
	Value V
}

// Entries lists the entries of m, reusing the memory of list. If ordered is set, it sorts them by key with compare. Otherwise the order
// differs from call to call, and the caller's result must not depend on it.
func Entries[K comparable, V any](list []Entry[K, V], m map[K]V, ordered bool, compare func(a, b K) int) []Entry[K, V] {
	before := list
	list = list[:0]
	if len(m) > 0 {
		maps.All(m)(func(key K, value V) bool {
			list = append(list, Entry[K, V]{key, value})
			return true
		})
	}
	if len(list) < len(before) {
		clear(before[len(list):])
	}
	if ordered {
		slices.SortFunc(list, func(a, b Entry[K, V]) int { return compare(a.Key, b.Key) })
	}
	return list
}
