package wire

import (
	"bytes"
	"encoding/json"
)

// The functions of this file split text that json.Valid has accepted, so they return no errors. strictjson.Scanner would check the text
// again at each level, which takes three times as long.

func skipSpace(b []byte) []byte {
	for len(b) > 0 && b[0] <= ' ' { // valid JSON has no other such bytes
		b = b[1:]
	}
	return b
}

// cut removes the first value and the space around it from b.
func cut(b []byte) (value, rest []byte) {
	b = skipSpace(b)
	end := 0
	switch b[0] {
	case '"':
		end = stringEnd(b)
	case '{', '[':
		end = bracketEnd(b)
	default:
		for end < len(b) && b[end] > ' ' && b[end] != ',' && b[end] != ']' && b[end] != '}' {
			end++
		}
	}
	return b[:end], skipSpace(b[end:])
}

// stringEnd returns the length of the string at the start of b.
func stringEnd(b []byte) int {
	for end := 1; ; {
		end += bytes.IndexByte(b[end:], '"') + 1
		backslashes := 0
		for b[end-2-backslashes] == '\\' {
			backslashes++
		}
		if backslashes%2 == 0 {
			return end
		}
	}
}

// bracketEnd returns the length of the object or list at the start of b.
func bracketEnd(b []byte) int {
	open := 0
	for i := 0; ; i++ {
		switch b[i] {
		case '"':
			i += stringEnd(b[i:]) - 1
		case '{', '[':
			open++
		case '}', ']':
			if open--; open == 0 {
				return i + 1
			}
		}
	}
}

// members calls each for the members of an object until it returns false.
func members(b []byte, each func(name, value []byte) bool) { outline(nil).members(b, each) }

func (x outline) members(b []byte, each func(name, value []byte) bool) {
	for b = skipSpace(b[1:]); b[0] != '}'; {
		var name, value []byte
		name, b = cut(b)
		value, b = x.cut(b[1:]) // after the colon
		if !each(name, value) {
			return
		}
		if b[0] == ',' {
			b = skipSpace(b[1:])
		}
	}
}

// items calls each for the values of a list until it returns false.
func items(b []byte, each func(value []byte) bool) { outline(nil).items(b, each) }

func (x outline) items(b []byte, each func(value []byte) bool) {
	for b = skipSpace(b[1:]); b[0] != ']'; {
		var value []byte
		value, b = x.cut(b)
		if !each(value) {
			return
		}
		if b[0] == ',' {
			b = skipSpace(b[1:])
		}
	}
}

// unquote reads a string. It replaces invalid Unicode.
func unquote(b []byte) string { return string(unquoted(b)) }

// unquoted is like unquote, but does not copy a string without escapes.
func unquoted(b []byte) []byte {
	if bytes.IndexByte(b, '\\') < 0 && isASCII(b) {
		return b[1 : len(b)-1]
	}
	var s string
	_ = json.Unmarshal(b, &s) // valid, as said above
	return []byte(s)
}

// AppendString writes a string. It replaces invalid UTF-8, because JSON cannot hold it.
func AppendString[S ~string | ~[]byte](b []byte, s S) []byte {
	plain := true
	for i := range len(s) {
		if c := s[i]; c < 0x20 || c == '"' || c == '\\' || c >= 0x7f {
			plain = false
			break
		}
	}
	if plain {
		b = append(b, '"')
		b = append(b, s...)
		return append(b, '"')
	}
	quoted, _ := json.Marshal(string(s)) // strings cannot fail
	return append(b, quoted...)
}

func isASCII(b []byte) bool {
	for _, c := range b {
		if c >= 0x80 {
			return false
		}
	}
	return true
}
