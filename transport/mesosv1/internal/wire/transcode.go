package wire

import (
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// The functions of this file use the schema to translate values between protobuf and the JSON of docs/http.md §5.

// appendJSON writes all values of w as JSON.
func (w wireField) appendJSON(out []byte, depth int) ([]byte, error) {
	begin, end := "", ""
	if w.IsMap() {
		begin, end = "{", "}"
	} else if w.IsList() {
		begin, end = "[", "]"
	}
	out = append(out, begin...)
	start := len(out)
	for b, kind, ok := w.next(); ok; b, kind, ok = w.next() {
		if len(out) > start {
			out = append(out, ',')
		}
		var err error
		switch {
		case w.IsMap():
			out, err = appendEntry(out, w.FieldDescriptor, b, depth)
		case packed(w.FieldDescriptor, kind):
			out, err = appendPacked(out, w.FieldDescriptor, b)
		default:
			out, err = appendValue(out, w.FieldDescriptor, b, depth)
		}
		if err != nil {
			return nil, err
		}
	}
	return append(out, end...), nil
}

// appendValue writes one value of f. An unknown enum value becomes null, which means unset.
func appendValue(out []byte, f protoreflect.FieldDescriptor, b []byte, depth int) ([]byte, error) {
	switch f.Kind() {
	case protoreflect.MessageKind:
		return appendObject(out, f.Message(), b, depth+1)
	case protoreflect.StringKind:
		if !utf8.Valid(b) {
			return nil, errors.New("it is not UTF-8")
		}
		return AppendString(out, b), nil
	case protoreflect.BytesKind:
		return append(base64.StdEncoding.AppendEncode(append(out, '"'), b), '"'), nil
	case protoreflect.DoubleKind:
		n, _ := protowire.ConsumeFixed64(b)
		return appendDouble(out, math.Float64frombits(n)), nil
	}
	switch n, _ := protowire.ConsumeVarint(b); f.Kind() {
	case protoreflect.BoolKind:
		return strconv.AppendBool(out, n != 0), nil
	case protoreflect.EnumKind:
		if v := f.Enum().Values().ByNumber(protoreflect.EnumNumber(n)); v != nil {
			return AppendString(out, v.Name()), nil
		}
		return append(out, "null"...), nil
	case protoreflect.Int32Kind, protoreflect.Int64Kind:
		return strconv.AppendInt(out, int64(n), 10), nil
	default:
		return strconv.AppendUint(out, n, 10), nil
	}
}

func appendObject(out []byte, t protoreflect.MessageDescriptor, b []byte, depth int) ([]byte, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("messages are nested more than %d levels deep", maxDepth)
	}
	fields, err := split(make([]wireField, 0, 8), t, b)
	if err != nil {
		return nil, err
	}
	out = append(out, '{')
	for i, w := range fields {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(AppendString(out, w.Name()), ':')
		if out, err = w.appendJSON(out, depth); err != nil {
			return nil, fmt.Errorf("%s: %w", w.Name(), err)
		}
	}
	return append(out, '}'), nil
}

// appendEntry writes an entry of a map. In protobuf it is a message with a key and a value.
func appendEntry(out []byte, f protoreflect.FieldDescriptor, b []byte, depth int) ([]byte, error) {
	fields, err := split(make([]wireField, 0, 2), f.Message(), b)
	if err != nil {
		return nil, err
	}
	key, value := []byte(`""`), []byte("{}")
	for _, w := range fields {
		text, err := w.appendJSON(nil, depth)
		if err != nil {
			return nil, err
		}
		if w.Number() == f.MapKey().Number() {
			key = text
		} else {
			value = text
		}
	}
	return append(append(append(out, key...), ':'), value...), nil
}

// appendPacked writes the numbers of a packed list.
func appendPacked(out []byte, f protoreflect.FieldDescriptor, b []byte) ([]byte, error) {
	if len(b) == 0 {
		return append(out, "null"...), nil
	}
	for first := true; len(b) > 0; first = false {
		size := protowire.ConsumeFieldValue(f.Number(), wireType(f), b)
		if size < 0 {
			return nil, protowire.ParseError(size)
		}
		if !first {
			out = append(out, ',')
		}
		out, _ = appendValue(out, f, b[:size], 0) // numbers never fail
		b = b[size:]
	}
	return out, nil
}

// appendDouble writes n as JSON.
func appendDouble(out []byte, n float64) []byte {
	switch size := math.Abs(n); {
	case math.IsInf(n, 1):
		return append(out, `"Infinity"`...)
	case math.IsInf(n, -1):
		return append(out, `"-Infinity"`...)
	case math.IsNaN(n):
		return append(out, `"NaN"`...)
	case size != 0 && size < 1e-6 || size >= 1e21:
		return strconv.AppendFloat(out, n, 'e', -1, 64)
	}
	return strconv.AppendFloat(out, n, 'f', -1, 64)
}

// appendWire writes the field f in protobuf. b is its value in valid JSON.
func appendWire(out []byte, f protoreflect.FieldDescriptor, b []byte) ([]byte, error) {
	var err error
	switch {
	case f.IsMap() && b[0] == '{':
		members(b, func(name, value []byte) bool {
			out = protowire.AppendTag(out, f.Number(), protowire.BytesType)
			start := len(out)
			if out, err = appendWire(out, f.MapKey(), name); err == nil {
				out, err = appendWire(out, f.MapValue(), value)
			}
			out = sized(out, start)
			return err == nil
		})
		return out, err
	case f.IsList() && b[0] == '[':
		items(b, func(value []byte) bool {
			out, err = appendOne(out, f, value)
			return err == nil
		})
		return out, err
	}
	return appendOne(out, f, b)
}

// appendOne writes the field f with one value. It writes nothing for null and for an unknown enum value.
func appendOne(out []byte, f protoreflect.FieldDescriptor, b []byte) ([]byte, error) {
	if string(b) == "null" {
		return out, nil
	}
	start := len(out)
	out = protowire.AppendTag(out, f.Number(), wireType(f))
	switch f.Kind() {
	case protoreflect.MessageKind:
		return appendFields(out, f.Message(), b)
	case protoreflect.StringKind, protoreflect.BytesKind:
		text, err := quoted(b)
		if err == nil && f.Kind() == protoreflect.BytesKind {
			var data []byte
			data, err = base64.StdEncoding.DecodeString(text)
			text = string(data)
		}
		return protowire.AppendString(out, text), err
	case protoreflect.EnumKind:
		name, err := quoted(b)
		v := f.Enum().Values().ByName(protoreflect.Name(name))
		if err != nil || v == nil {
			return out[:start], err
		}
		return protowire.AppendVarint(out, uint64(v.Number())), nil
	case protoreflect.BoolKind:
		x, err := truthOf(b)
		return protowire.AppendVarint(out, protowire.EncodeBool(x)), err
	}
	text, err := digits(b)
	if err != nil {
		return out, err
	}
	switch f.Kind() {
	case protoreflect.DoubleKind:
		x, err := strconv.ParseFloat(text, 64)
		return protowire.AppendFixed64(out, math.Float64bits(x)), err
	case protoreflect.Uint64Kind:
		if n, err := strconv.ParseUint(text, 10, 64); err == nil {
			return protowire.AppendVarint(out, n), nil
		}
	}
	n, err := whole(b)
	if f.Kind() == protoreflect.Int32Kind && int64(int32(n)) != n || f.Kind() == protoreflect.Uint32Kind && int64(uint32(n)) != n {
		err = fmt.Errorf("%d is out of range", n)
	}
	return protowire.AppendVarint(out, uint64(n)), err
}

// appendFields writes the object b as a message with a length prefix.
func appendFields(out []byte, t protoreflect.MessageDescriptor, b []byte) ([]byte, error) {
	if b[0] != '{' {
		return out, fmt.Errorf("an object is expected, not %.40s", b)
	}
	start := len(out)
	var err error
	members(b, func(name, value []byte) bool {
		if f := t.Fields().ByName(protoreflect.Name(unquote(name))); f != nil {
			if out, err = appendWire(out, f, value); err != nil {
				err = fmt.Errorf("%s: %w", f.Name(), err)
			}
		}
		return err == nil
	})
	return sized(out, start), err
}
