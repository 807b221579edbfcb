package role

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// The errors of this package. Returned errors wrap them and quote the offending input, so test for them with [errors.Is].
var (
	// ErrInvalid means that a text is not a valid role name; see [Parse].
	ErrInvalid = errors.New("invalid role")
	// ErrInvisible means that a name has an invisible character, such as a zero-width space. The returned error also wraps ErrInvalid. It
	// is checked last, so the name is otherwise valid, and an older release may have stored it.
	ErrInvisible = usertext.ErrInvisible
	// ErrDuplicate means that a list has a role twice.
	ErrDuplicate = errors.New("role listed twice")
	// ErrTooLong means that the name has more bytes than the Bounds allow.
	ErrTooLong = errors.New("role name too long")
	// ErrTooDeep means that the name has more components than the Bounds allow.
	ErrTooDeep = errors.New("role too deep")
	// ErrTooMany means that the list has more roles than the Bounds allow.
	ErrTooMany = errors.New("too many roles")
	// ErrWeight means that the weight is not a positive finite number.
	ErrWeight = errors.New("invalid weight")
)

// quoteMax is the number of bytes of an invalid text that an error repeats.
const quoteMax = 80

// Parse returns s as a role name, or an error that wraps [ErrInvalid].
//
// A valid name is "*", or UTF-8 components separated by single slashes. A component must not be empty, ".", ".." or "*", begin with "-", or
// contain white space, control characters or invisible characters. Parse does not trim s, and does not limit its length or depth; see
// [Bounds].
func Parse(s string) (Name, error) {
	n := Name(s)
	if err := n.Validate(); err != nil {
		return "", err
	}
	return n, nil
}

// ValidateList checks the roles of one framework: each is valid and listed once. An empty list is valid.
// The error wraps ErrInvalid or ErrDuplicate.
func ValidateList(names []Name) error {
	seen := make(map[Name]bool, len(names))
	var invisible error
	for i, n := range names {
		if err := n.Validate(); errors.Is(err, ErrInvisible) {
			invisible = cmp.Or(invisible, fmt.Errorf("role %d of the list: %w", i, err))
		} else if err != nil {
			return fmt.Errorf("role %d of the list: %w", i, err)
		}
		if seen[n] {
			return fmt.Errorf("role %d of the list: %w: %s; name it once", i, ErrDuplicate, quote(string(n)))
		}
		seen[n] = true
	}
	return invisible
}

// Validate returns nil for a valid role name, else an error that wraps ErrInvalid.
func (n Name) Validate() error {
	if n == Default {
		return nil
	}
	if fault := n.fault(); fault != "" {
		return fmt.Errorf("%w %s: %s", ErrInvalid, quote(string(n)), fault)
	}
	if err := usertext.Check(string(n), ""); err != nil {
		return fmt.Errorf("%w %s: %w", ErrInvalid, quote(string(n)), err)
	}
	return nil
}

// fault describes the rule that n breaks; "" if n is valid.
func (n Name) fault() string {
	switch {
	case n == "":
		return "it must not be empty"
	case !utf8.ValidString(string(n)):
		return "it must be valid UTF-8"
	}
	for component := range strings.SplitSeq(string(n), separator) {
		if fault := componentFault(component); fault != "" {
			return fault
		}
	}
	return ""
}

func componentFault(c string) string {
	switch {
	case c == "":
		return "a slash must stand between two components, never first, last or doubled"
	case c == "." || c == "..":
		return "a component must not be . or .."
	case c == string(Default):
		return "* stands alone, it is no component of a path"
	case c[0] == '-':
		return "a component must not start with a dash"
	case strings.Contains(c, " "):
		return "a component must not hold a space"
	case strings.ContainsFunc(c, isControl):
		_, name := usertext.Invisible(c, "")
		return "a component must not hold " + name
	}
	return ""
}

// isControl reports whether r is an ASCII control character. Roles become JSON keys and names of directories, so they have none.
func isControl(r rune) bool { return r < ' ' || r == 0x7f }

// quote prints s for an error, and cuts a long text.
func quote(s string) string {
	if len(s) <= quoteMax {
		return fmt.Sprintf("%q", s)
	}
	return fmt.Sprintf("%q…", s[:quoteMax])
}
