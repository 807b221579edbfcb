package msg

import "github.com/proffer-go/proffer/role"

// RoleChange is the difference between two lists of a framework's roles.
type RoleChange struct {
	Added   []role.Name
	Removed []role.Name
}
