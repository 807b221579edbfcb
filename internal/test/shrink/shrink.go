// Package shrink makes the input of a failed test smaller.
package shrink

import "slices"

// List removes parts of a list as long as the rest still fails: first halves, in the end single elements. It does not change list.
func List[S ~[]T, T any](list S, fails func(S) bool) S {
	for size := (len(list) + 1) / 2; size > 0; size /= 2 {
		for at := 0; at < len(list); {
			if rest := slices.Concat(list[:at], list[min(at+size, len(list)):]); fails(rest) {
				list = rest
			} else {
				at += size
			}
		}
	}
	return list
}
