// Package usertext reads text from users and other programs. It decodes the encodings of common editors, and finds invisible characters
// and typos.
package usertext

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// ErrEncoding means that the text has an unsupported encoding.
var ErrEncoding = errors.New("save the text as UTF-8")

const mark = "\uFEFF" // the byte order mark, in UTF-8

// Decode returns the text of a file as UTF-8 without a byte order mark. It accepts UTF-8 and UTF-16, with or without a mark. For other
// encodings the error wraps ErrEncoding. The result may share memory with file.
func Decode(file []byte) ([]byte, error) {
	order, name := encoding(file)
	switch {
	case order != nil:
		text, err := fromUTF16(file, order)
		if err != nil {
			return nil, fmt.Errorf("%s: %w: %w", name, err, ErrEncoding)
		}
		file = text
	case name != "":
		return nil, fmt.Errorf("this is %s: %w", name, ErrEncoding)
	}
	for bytes.HasPrefix(file, []byte(mark)) {
		file = file[len(mark):]
	}
	if at := invalid(file); at >= 0 {
		return nil, fmt.Errorf("byte %d is %#x, which is not UTF-8: %w", at, file[at], ErrEncoding)
	}
	return file, nil
}

// TrimMark returns s without a byte order mark. Use it for text that the caller should have decoded already: for UTF-16 and UTF-32 the error
// wraps ErrEncoding.
func TrimMark(s string) (string, error) {
	if s == "" || s[0] < 0xEF && s[0] != 0 && (len(s) == 1 || s[1] != 0) {
		return s, nil
	}
	if _, name := encoding([]byte(s[:min(len(s), 4)])); name != "" {
		return "", fmt.Errorf("this is %s: %w", name, ErrEncoding)
	}
	for strings.HasPrefix(s, mark) {
		s = s[len(mark):]
	}
	return s, nil
}

// Wide reports whether text that begins with b is UTF-16 or UTF-32. Such text must be passed to Decode as a whole. Wide looks at the first
// four bytes of b.
func Wide(b []byte) bool {
	_, name := encoding(b)
	return name != ""
}

// encoding recognizes UTF-16 and UTF-32 by the mark, or by the zero bytes next to the first character. For other text it returns "".
func encoding(b []byte) (binary.ByteOrder, string) {
	has := func(prefix string) bool { return bytes.HasPrefix(b, []byte(prefix)) }
	switch {
	case has("\xFF\xFE\x00\x00"), has("\x00\x00\xFE\xFF"), len(b) > 3 && (b[0] != 0 && b[1]|b[2]|b[3] == 0 || b[0]|b[1]|b[2] == 0 && b[3] != 0):
		return nil, "UTF-32"
	case has("\xFF\xFE"), len(b) > 1 && b[0] != 0 && b[1] == 0:
		return binary.LittleEndian, "UTF-16"
	case has("\xFE\xFF"), len(b) > 1 && b[0] == 0 && b[1] != 0:
		return binary.BigEndian, "UTF-16"
	}
	return nil, ""
}

func fromUTF16(b []byte, order binary.ByteOrder) ([]byte, error) {
	if len(b)%2 != 0 {
		return nil, errors.New("the last character is cut off")
	}
	text := make([]byte, 0, len(b))
	for i := 0; i < len(b); i += 2 {
		c := rune(order.Uint16(b[i:]))
		if utf16.IsSurrogate(c) {
			if i += 2; i < len(b) {
				c = utf16.DecodeRune(c, rune(order.Uint16(b[i:])))
			}
			if c == utf8.RuneError || i >= len(b) {
				return nil, fmt.Errorf("byte %d is half of a character", i-2)
			}
		}
		text = utf8.AppendRune(text, c)
	}
	return text, nil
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
