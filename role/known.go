package role

import "slices"

// Known returns all names in the given lists and all their ancestors, sorted and without duplicates or empty names. The result is a new
// slice.
//
// For example, a master's known roles are the union of the roles that have frameworks, reservations, weights or quota.
func Known(groups ...[]Name) []Name {
	var all []Name
	for _, group := range groups {
		for _, n := range group {
			if n == "" {
				continue
			}
			all = append(all, n)
			all = append(all, n.Ancestors()...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
