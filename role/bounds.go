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

// Bounds limits the number and size of role names, so that an untrusted framework cannot exhaust a master's memory. [Parse] and
// [Name.Validate] do not apply these limits; [Bounds.Check] and [Bounds.CheckList] do. A field that is 0 or less has its default.
type Bounds struct {
	Roles  int // number of roles in one list; default 256
	Depth  int // number of components in one name; default 16
	Length int // number of bytes in one name; default 1,024
}

// Check validates n. The error wraps [ErrTooLong] or [ErrTooDeep] if n exceeds b, and [ErrInvalid] if it is not a valid name.
//
// Compatibility: unlike [Bounds.CheckList], it accepts invisible characters, because older releases may have stored such names.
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

// CheckList validates the roles of one framework. It returns the errors of [Bounds.Check] and [ValidateList], and [ErrTooMany] for more
// than b.Roles names.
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
