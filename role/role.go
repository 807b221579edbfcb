// Package role names your teams, and has their hierarchy and their weights.
//
// A role is a group of users that shares resources. Slashes in the names make a tree: "eng/web" is below "eng".
//
// Begin with [Name], and with [Parse] for a name that a user has typed ([docs/roles.md §1]). A [Weight] sets the share of a role
// ([docs/roles.md §2]). For a guarantee or a limit, see [github.com/proffer-go/proffer/role/quota.Parse].
//
// Everything here is a value or a pure function, so any number of goroutines may use it at once.
//
// [docs/roles.md §1]: https://github.com/proffer-go/proffer/blob/main/docs/roles.md#1-names-of-roles
// [docs/roles.md §2]: https://github.com/proffer-go/proffer/blob/main/docs/roles.md#2-shares-and-weights
package role

import "strings"

// A Name is a role: "*" or a path such as "eng/web". The zero value is not a role.
//
// Compare names with ==; they sort in byte order. Only [Parse] and [Name.Validate] check the rules for names. The other methods accept any
// text and split it at its slashes.
type Name string

// Default is the role "*". Every framework may use it, and resources cannot be reserved to it.
const Default Name = "*"

// separator stands between the components of a name.
const separator = "/"

// IsDefault reports whether n is "*".
func (n Name) IsDefault() bool { return n == Default }

// IsStrictSubroleOf reports whether n is below r, at any depth.
// No role is below itself, and none is below "*".
func (n Name) IsStrictSubroleOf(r Name) bool {
	if r == "" || r == Default {
		return false
	}
	return len(n) > len(r) && n[:len(r)] == r && n[len(r)] == '/'
}

// IsWithin reports whether n is r or below it.
func (n Name) IsWithin(r Name) bool { return n == r || n.IsStrictSubroleOf(r) }

// Parent returns the role directly above n, and false if there is none.
func (n Name) Parent() (Name, bool) {
	i := strings.LastIndex(string(n), separator)
	if i < 0 {
		return "", false
	}
	return n[:i], true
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

// Top returns the first component of n, which is the role of the top level above n, or n itself.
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
