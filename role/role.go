// Package role defines the names, hierarchy and weights of the teams that share a cluster.
//
// A role is the name under which a team, tenant or project gets resources. Slashes make a hierarchy: "eng/web" is a sub-role of its parent
// "eng". Roles need not be created; any valid name can be used. A role's weight sets its share when resources are contended: weight 2 gets
// twice as much as a sibling with the default weight of 1.
//
// Begin with [Name], and use [Parse] to validate a name from user input ([docs/roles.md §1]). To apply a [Weight], pass it to the
// SetWeights method of an allocator ([docs/roles.md §2]). Minimums and maximums for roles are in package
// [github.com/proffer-go/proffer/role/quota].
//
// The package has only values and pure functions, so it is safe for concurrent use.
//
// [docs/roles.md §1]: https://github.com/proffer-go/proffer/blob/main/docs/roles.md#1-names-of-roles
// [docs/roles.md §2]: https://github.com/proffer-go/proffer/blob/main/docs/roles.md#2-shares-and-weights
package role

import "strings"

// A Name is the name of a role: "*", or a slash-separated path such as "eng/web". The empty string is not a valid role.
//
// Names can be compared with == and <. A conversion from a string checks nothing, so use [Parse] or [Name.Validate] for user input. The
// other methods accept any text, and split it at its slashes.
type Name string

// Default is the role "*", for work that belongs to no particular team. Any framework may use it, but resources cannot be reserved for it.
const Default Name = "*"

// separator stands between the components of a name.
const separator = "/"

// IsDefault reports whether n is "*".
func (n Name) IsDefault() bool { return n == Default }

// IsStrictSubroleOf reports whether n is a descendant of r, at any depth: "eng/web/ci" is a strict sub-role of "eng". No role is a strict
// sub-role of itself or of "*".
func (n Name) IsStrictSubroleOf(r Name) bool {
	if r == "" || r == Default {
		return false
	}
	return len(n) > len(r) && n[:len(r)] == r && n[len(r)] == '/'
}

// IsWithin reports whether n is r or a descendant of r.
func (n Name) IsWithin(r Name) bool { return n == r || n.IsStrictSubroleOf(r) }

// Parent returns the role directly above n, and false if there is none.
func (n Name) Parent() (Name, bool) {
	parent, _, ok := strings.CutLast(string(n), separator)
	if !ok {
		return "", false
	}
	return Name(parent), true
}

// Ancestors returns the roles above n, nearest first, and nil if there are none.
func (n Name) Ancestors() []Name {
	count := strings.Count(string(n), separator)
	if count == 0 {
		return nil
	}
	above := make([]Name, 0, count)
	for p, ok := n.Parent(); ok; p, ok = p.Parent() {
		above = append(above, p)
	}
	return above
}

// Top returns the top-level role that contains n: "eng" for both "eng/web" and "eng".
func (n Name) Top() Name {
	top, _, _ := strings.Cut(string(n), separator)
	return Name(top)
}

// Depth returns the number of components of n: 1 for "*", and 0 for the zero value.
func (n Name) Depth() int {
	if n == "" {
		return 0
	}
	return strings.Count(string(n), separator) + 1
}
