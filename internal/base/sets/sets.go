// Package sets replaces searches in long lists, such as the roles of a framework with many tenants.
package sets

// Of returns the members of a list.
func Of[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, x := range list {
		set[x] = true
	}

	return set
}

// Without returns a new list of the members that are not in set, in their order.
func Without[T comparable](list []T, set map[T]bool) (rest []T) {
	for _, x := range list {
		if !set[x] {
			rest = append(rest, x)
		}
	}

	return rest
}
