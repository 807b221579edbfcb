// Package usertext reads text from users and other programs. It decodes the encodings of common editors, and finds invisible characters
// and typos.
package usertext

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrEncoding means that the text has an unsupported encoding.
var ErrEncoding = errors.New("save the text as UTF-8")

const mark = "\uFEFF" // the byte order mark, in UTF-8

// Decode returns the text of a file as UTF-8 without a byte order mark. It accepts UTF-8, and UTF-16 with a mark. For other encodings the
// error wraps ErrEncoding. The result may share memory with file.
func Decode(file []byte) ([]byte, error) {
	text := file
	if !utf8.Valid(file) { // a large file needs no copy
		var err error
		if text, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), file); err != nil {
			return nil, fmt.Errorf("%w: %w", err, ErrEncoding)
		}
	}
	text = bytes.TrimLeft(text, mark)

	if before, _, hasZero := bytes.Cut(text, []byte{0}); hasZero {
		return nil, fmt.Errorf("line %d has a zero byte: %w", 1+bytes.Count(before, []byte("\n")), ErrEncoding)
	}
	if at := invalid(text); at >= 0 {
		return nil, fmt.Errorf("byte %d is %#x, which is not UTF-8: %w", at, text[at], ErrEncoding)
	}
	return text, nil
}

// NewReader converts a stream as Decode does, but passes other encodings on.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// TrimMark returns s without a byte order mark. Use it for text that the caller should have decoded already: for UTF-16 and UTF-32 the error
// wraps ErrEncoding.
func TrimMark(s string) (string, error) {
	if len(s) > 1 && (s[0] == 0 || s[1] == 0 || s[:2] == "\xFF\xFE" || s[:2] == "\xFE\xFF") {
		return "", fmt.Errorf("this is UTF-16 or UTF-32: %w", ErrEncoding)
	}

	for strings.HasPrefix(s, mark) {
		s = s[len(mark):]
	}
	return s, nil
}

// invalid returns the offset of the first byte that is not UTF-8, or -1 if all are.
func invalid(b []byte) int {
	if utf8.Valid(b) {
		return -1
	}
	at := 0
	for {
		c, n := utf8.DecodeRune(b[at:])
		if c == utf8.RuneError && n == 1 {
			return at
		}
		at += n
	}
}
