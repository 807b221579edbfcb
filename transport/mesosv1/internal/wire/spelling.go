package wire

import (
	"encoding/json"
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// CheckSpelling looks for wrong names in the message b, at any depth. Readers ignore unknown fields, so a wrong name means an absent
// field. name is the message's type for TypeNamed. If exact is set, every field that the schema lacks is an error. Otherwise only
// a name is an error that looks like an absent field's. CheckSpelling leaves all other faults to the reader.
func CheckSpelling(content, name string, b []byte, exact bool) error {
	s := speller{exact: exact}
	switch {
	case content == Protobuf && exact:
		s.protobuf(TypeNamed(name), b)
	case content != Protobuf && json.Valid(b):
		value, _ := cut(b)
		s.json(TypeNamed(name), value)
	}
	return s.err
}

type speller struct {
	codec
	exact bool
}

// json checks a message, or a list of messages.
func (s *speller) json(t protoreflect.MessageDescriptor, b []byte) {
	switch {
	case len(s.path) > maxDepth:
	case b[0] == '[':
		items(b, func(item []byte) bool {
			if item[0] == '{' {
				s.json(t, item)
			}
			return s.err == nil
		})
	case b[0] == '{':
		var unknown []string
		present := map[string]bool{}
		members(b, func(quoted, value []byte) bool {
			name := unquote(quoted)
			if f := t.Fields().ByName(protoreflect.Name(name)); f != nil {
				present[name] = true
				s.at(name, -1, func() { s.jsonField(f, value) })
			} else {
				unknown = append(unknown, name)
			}
			return s.err == nil && len(unknown) <= maxMembers
		})
		for i := 0; i < len(unknown) && s.err == nil; i++ {
			s.unknown(t, unknown[i], present)
		}
	}
}

func (s *speller) jsonField(f protoreflect.FieldDescriptor, value []byte) {
	switch {
	case f.IsMap() && value[0] == '{' && f.MapValue().Message() != nil:
		members(value, func(_, value []byte) bool {
			s.json(f.MapValue().Message(), value)
			return s.err == nil
		})
	case !f.IsMap() && f.Message() != nil:
		s.json(f.Message(), value)
	}
}

// unknown judges a name that t lacks.
func (s *speller) unknown(t protoreflect.MessageDescriptor, name string, present map[string]bool) {
	var all, meant []string
	for i := range t.Fields().Len() {
		right := string(t.Fields().Get(i).Name())
		all = append(all, right)
		if !present[right] && alike(name, right) {
			meant = append(meant, right)
		}
	}
	if len(meant) > 0 {
		s.fail("unknown field %.40q; write %s", name, strings.Join(meant, " or "))
	} else if s.exact {
		s.fail("unknown field %.40q; the fields are: %s", name, strings.Join(all, ", "))
	}
}

// alike reports whether two names differ only in case, in separators, and in one letter or a swap of two.
func alike(a, b string) bool {
	if len(a) > 2*len(b) {
		return false
	}
	a, b = letters(a), letters(b)
	short := len(b) < 4
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	swapped := len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
	return a == b || !short && (len(a) <= 1 && len(b) <= 1 || swapped)
}

var separators = strings.NewReplacer("_", "", "-", "", " ", "")

func letters(name string) string { return strings.ToLower(separators.Replace(name)) }

// protobuf checks a message. There a wrong name is a wrong number, or a wrong type.
func (s *speller) protobuf(t protoreflect.MessageDescriptor, b []byte) {
	for len(b) > 0 && s.err == nil && len(s.path) <= maxDepth {
		number, kind, size := protowire.ConsumeField(b)
		if size < 0 {
			return
		}
		switch f := t.Fields().ByNumber(number); {
		case f == nil:
			var all []string
			for i := range t.Fields().Len() {
				f := t.Fields().Get(i)
				all = append(all, fmt.Sprintf("%s = %d", f.Name(), f.Number()))
			}
			s.fail("unknown field %d; the fields are: %s", number, strings.Join(all, ", "))
		case !suits(f, kind):
			s.fail("the field %q (%d) has a wrong type", f.Name(), number)
		case f.Message() != nil:
			_, _, tag := protowire.ConsumeTag(b)
			inner, _ := protowire.ConsumeBytes(b[tag:])
			s.at(string(f.Name()), -1, func() { s.protobuf(f.Message(), inner) })
		}
		b = b[size:]
	}
}
