package msg

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"reflect"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/internal/base/strictjson"
)

const (
	maxQuickBytes   = 64 << 10 // no text of this length exceeds the bound of memory
	maxQuickNesting = 16       // far below the bound of the full reader
	maxSharedText   = 100
)

// quickReader reads short messages that look exactly as Marshal writes them. At any surprise, even an escape in a text, it gives up, and
// the full reader decides. So it has no errors, and counts nothing. FuzzCodec compares the two.
type quickReader struct {
	rest  []byte
	full  *reader
	texts [64]string // recent ones, by a hash. Most ids are in many messages
}

func (q *quickReader) message(text []byte, bounds CodecBounds) (m Message, ok bool) {
	if len(text) > min(maxQuickBytes, bounds.Bytes, bounds.Members) {
		return nil, false
	}

	q.rest = text
	defer func() { q.rest = nil }()

	if !q.skip(opening) {
		return nil, false
	}

	v, ok := q.tagged(messagePlans)
	if !ok || len(q.rest) > 0 {
		return nil, false
	}
	return v.Interface().(Message), true
}

// skip reads word if it is next.
func (q *quickReader) skip(word string) bool {
	if len(q.rest) < len(word) || string(q.rest[:len(word)]) != word {
		return false
	}

	q.rest = q.rest[len(word):]
	return true
}

// take reads the next n bytes.
func (q *quickReader) take(n int) []byte {
	text := q.rest[:n]
	q.rest = q.rest[n:]
	return text
}

// tagged reads the value of an interface, after the opening brace.
func (q *quickReader) tagged(types map[string]*plan) (v reflect.Value, ok bool) {
	if !q.skip(`"type":`) {
		return v, false
	}

	name, ok := q.quoted()
	p := types[string(name)]
	if !ok || p == nil {
		return v, false
	}

	v = reflect.New(p.Type).Elem()
	if q.skip("}") {
		return v, true
	}
	return v, q.skip(",") && q.fields(v, p)
}

// fields reads at least one field, and the closing brace. The fields must be in the order of the struct.
func (q *quickReader) fields(v reflect.Value, p *plan) bool {
	for i := range p.fields {
		f := &p.fields[i]
		sameInitial := len(q.rest) > 1 && q.rest[1] == f.key[1] // a fast test, since most fields are absent
		if !sameInitial || !q.skip(f.key) {
			continue
		}

		if !q.value(v.Field(i), f.plan) {
			return false
		}
		if !q.skip(",") {
			return q.skip("}")
		}
	}
	return false
}

func (q *quickReader) value(v reflect.Value, p *plan) bool {
	if p.form == asOwnForm {
		return q.ownForm(v)
	}
	if p.form != byKind || v.Kind() == reflect.String {
		text, ok := q.quoted()
		return ok && q.setText(v, p, text)
	}

	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
		return q.skip("true")
	case reflect.Int, reflect.Int64:
		return q.number(v)
	case reflect.Struct:
		return q.skip("{}") || q.skip("{") && q.fields(v, p)
	case reflect.Slice:
		return q.list(v, p)
	case reflect.Pointer:
		v.Set(reflect.New(p.elem.Type))
		return q.value(v.Elem(), p.elem)
	case reflect.Interface:
		return q.inner(v, p)
	}
	return false
}

// quoted reads a text that has only printable ASCII, and no escapes.
func (q *quickReader) quoted() (text []byte, ok bool) {
	if !q.skip(`"`) {
		return nil, false
	}

	text = q.take(strictjson.SimplePrefix(q.rest))
	return text, q.skip(`"`)
}

// setText sets a value that is written as a text.
func (q *quickReader) setText(v reflect.Value, p *plan, text []byte) bool {
	switch p.form {
	case asUUID:
		u, err := hex.AppendDecode(v.Bytes()[:0], text) // in place
		return err == nil && len(u) == len(UUID{})
	case asName:
		i := slices.IndexFunc(p.names, func(name string) bool { return name == string(text) })
		v.SetUint(uint64(i))
		return i >= 0
	case asBytes:
		data := make([]byte, base64.StdEncoding.DecodedLen(len(text)))
		n, err := base64.StdEncoding.Decode(data, text)
		v.SetBytes(data[:n])
		return err == nil
	}

	v.SetString(q.shared(text))
	return true
}

// shared returns text as a string. It allocates only if the text is new or long.
func (q *quickReader) shared(text []byte) string {
	if len(text) > maxSharedText {
		return string(text)
	}

	hash := len(text)
	for _, c := range text[max(len(text)-4, 0):] { // ids differ at their end
		hash = 31*hash + int(c)
	}

	known := &q.texts[hash%len(q.texts)]
	if *known != string(text) {
		*known = string(text)
	}
	return *known
}

// number reads a whole number above 0.
func (q *quickReader) number(v reflect.Value) bool {
	length := 0
	for length < len(q.rest) && '0' <= q.rest[length] && q.rest[length] <= '9' {
		length++
	}

	digits := q.take(length)
	n, err := strconv.ParseInt(string(digits), 10, 64)
	if err != nil || digits[0] == '0' || v.OverflowInt(n) {
		return false
	}

	v.SetInt(n)
	return true
}

// inner reads the value of an interface.
func (q *quickReader) inner(v reflect.Value, p *plan) bool {
	if !q.skip("{") {
		return false
	}

	x, ok := q.tagged(p.types)
	if ok {
		v.Set(x)
	}
	return ok
}

func (q *quickReader) list(v reflect.Value, p *plan) bool {
	if q.skip("[]") {
		v.Set(reflect.MakeSlice(p.Type, 0, 0))
		return true
	}

	_, members, ok := span(q.rest)
	if !ok || !q.skip("[") {
		return false
	}

	v.Grow(members)
	v.SetLen(members)
	v.SetCap(members)

	for i := range members {
		if i > 0 && !q.skip(",") {
			return false
		}
		if !q.value(v.Index(i), p.elem) {
			return false
		}
	}
	return q.skip("]")
}

// span returns the length of the list or object at the start of text, and the number of its members. It only guesses, so the caller
// must check both.
func span(text []byte) (length, members int, ok bool) {
	depth, commas := 0, 0
	for i := 0; i < len(text) && depth <= maxQuickNesting; i++ {
		switch text[i] {
		case '"':
			i += 1 + bytes.IndexByte(text[i+1:], '"')
		case '[', '{':
			depth++
		case ']', '}':
			depth--
		case ',':
			if depth == 1 {
				commas++
			}
		}

		if depth <= 0 {
			return i + 1, commas + 1, text[0] == '[' || text[0] == '{'
		}
	}
	return 0, 0, false
}

// ownForm reads a value with its own method. The full reader does the work, unless the value is in its cache.
func (q *quickReader) ownForm(v reflect.Value) bool {
	r := q.full
	if known := findRecent(r.recent, v.Type(), q.rest); known != nil {
		v.Set(known.value)
		return q.skip(known.text)
	}

	length, _, ok := span(q.rest)
	if !ok {
		return false
	}

	r.Scanner = strictjson.Scanner{Text: string(q.take(length))}
	r.memory = memory{}
	err := r.ownForm(v)
	r.Text = ""

	return err == nil && r.At == length
}
