package offer

import (
	"cmp"
	"slices"
)

// This file has small functions that know no record.

func sorted[S cmp.Ordered](list []S) []S {
	if len(list) == 0 {
		return nil
	}
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

func setOf(list []string) map[string]bool {
	set := make(map[string]bool, len(list))
	for _, s := range list {
		set[s] = true
	}
	return set
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}
