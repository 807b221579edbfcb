package wire

import "github.com/proffer-go/proffer/internal/base/strictjson"

// An outline has the lengths of the long objects and lists in a text, by their first byte. Without it, each level of nesting searches for
// their ends again, which took most of the time for the state of a large cluster. A nil outline is empty.
type outline map[*byte]int

// These bounds keep an outline much smaller than its text.
const (
	minOutlined     = 256 // bytes
	maxOutlineDepth = 7
)

// outlineOf returns the outline of valid JSON. It returns nil for invalid JSON, and for some odd texts that json.Valid accepts.
func outlineOf(text []byte) outline {
	r := outliner{Scanner: strictjson.Scanner{Text: string(text)}, text: text, found: outline{}}
	if r.value(0) != nil || r.End() != nil {
		return nil
	}
	return r.found
}

type outliner struct {
	strictjson.Scanner
	text  []byte
	found outline
}

func (r *outliner) value(depth int) (err error) {
	start := r.Next()

	switch first := r.Peek(); {
	case first == '{' && depth < maxOutlineDepth:
		err = r.Object(func(string, int) error { return r.value(depth + 1) })
	case first == '[' && depth < maxOutlineDepth:
		err = r.Array(func(int, int) error { return r.value(depth + 1) })
	default:
		return r.Skip()
	}

	if length := r.At - start; length >= minOutlined {
		r.found[&r.text[start]] = length
	}
	return err
}

// cut is like the function cut.
func (x outline) cut(b []byte) (value, rest []byte) {
	b = skipSpace(b)
	if len(b) >= minOutlined && (b[0] == '{' || b[0] == '[') {
		if length, known := x[&b[0]]; known {
			return b[:length], skipSpace(b[length:])
		}
	}
	return cut(b)
}
