package resource

import (
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// ReadSource resolves the value of a command-line flag that may name a file. For "file:///path" it returns the contents of /path, which may
// be UTF-8 or UTF-16. Any other value is returned as it is, without a byte order mark. A file:// value with a relative path is an error.
//
// Pass os.ReadFile or a similar function as read, because this package does no I/O.
func ReadSource(flag string, read func(path string) ([]byte, error)) (string, error) {
	flag, err := trimMark(flag)
	if err != nil {
		return "", err
	}
	lo, hi := trim(flag, 0, len(flag))
	path, ok := strings.CutPrefix(flag[lo:hi], "file://")
	if !ok {
		return flag, nil
	}
	if !strings.HasPrefix(path, "/") {
		return "", at(lo, why(ErrSyntax, "%s: write a file as file:///absolute/path", excerpt(flag)))
	}
	b, err := read(path)
	if at, name := usertext.Invisible(path, ""); err != nil && at >= 0 {
		err = fmt.Errorf("%w; the path holds %s", err, name)
	}
	if err != nil {
		return "", err
	}
	if b, err = usertext.Decode(b); err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return string(b), nil
}
