package role

import (
	"fmt"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// The default bounds.
const (
	DefaultMaxRoles  = 256  // roles per framework
	DefaultMaxDepth  = 16   // components of a name
	DefaultMaxLength = 1024 // bytes of a name
)

// Bounds limit the roles of a framework. A valid name may still be too long or too deep for a master, which keeps all roles in a tree.
// So check the roles of unknown frameworks with Check or CheckList. A field that is 0 or less has its default.
type Bounds struct {
	Roles  int // roles in one list
	Depth  int // components of one name
	Length int // bytes of one name
}

// Check returns ErrInvalid if n is not a valid name, and ErrTooLong or ErrTooDeep if it exceeds b. Names with invisible characters are
// accepted, because older releases may have stored them. CheckList refuses them.
func (b Bounds) Check(n Name) error {
	// Length first, so that a huge text costs nothing more.
	if most := orDefault(b.Length, DefaultMaxLength); len(n) > most {
		return fmt.Errorf("%w: %s has %d bytes, at most %d are allowed", ErrTooLong, quote(string(n)), len(n), most)
	}
	if most := orDefault(b.Depth, DefaultMaxDepth); n.Depth() > most {
		return fmt.Errorf("%w: %s has %d components, at most %d are allowed", ErrTooDeep, quote(string(n)), n.Depth(), most)
	}
	return usertext.AllowStored(n.Validate())
}

// CheckList applies Check to each name, and ValidateList to the list. It returns ErrTooMany for more than b.Roles names.
func (b Bounds) CheckList(names []Name) error {
	if most := orDefault(b.Roles, DefaultMaxRoles); len(names) > most {
		return fmt.Errorf("%w: %d, at most %d are allowed", ErrTooMany, len(names), most)
	}
	for i, n := range names {
		if err := b.Check(n); err != nil {
			return fmt.Errorf("role %d of the list: %w", i, err)
		}
	}
	return ValidateList(names)
}

func orDefault(n, otherwise int) int {
	if n <= 0 {
		return otherwise
	}
	return n
}
