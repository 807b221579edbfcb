package resource

import (
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

// ReadSource returns the text that a flag stands for: the flag itself, or for file:///path the result of read for /path,
// decoded as editors save it. The caller provides read, because this package does no I/O.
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

// ParseSource reads a flag with ReadSource and parses its text: inline text, inline JSON, or a file with either.
// Offsets in errors count from the start of the file.
func ParseSource(flag string, read func(path string) ([]byte, error), opts ...Option) (Resources, error) {
	text, err := ReadSource(flag, read)
	if err != nil {
		return Resources{}, err
	}
	return Parse(text, opts...)
}
