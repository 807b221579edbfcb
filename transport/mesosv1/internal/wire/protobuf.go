package wire

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// wireField is a field of a protobuf message. It has the bytes of the field. For a list it has all bytes from the first item to the last,
// including other fields between them.
type wireField struct {
	protoreflect.FieldDescriptor
	bytes []byte
}

// split appends to list the fields that are set in the message b of type t. Unknown fields are left out.
func split(list []wireField, t protoreflect.MessageDescriptor, b []byte) ([]wireField, error) {
	start, known := len(list), t.Fields()
	for rest := b; len(rest) > 0; {
		number, kind, size := protowire.ConsumeField(rest)
		if size < 0 {
			return nil, fmt.Errorf("it is not protobuf: %w", protowire.ParseError(size))
		}
		field := rest[:size]
		rest = rest[size:]
		f := known.ByNumber(number)
		if f == nil || !suits(f, kind) {
			continue
		}
		i := start + slices.IndexFunc(list[start:], func(w wireField) bool { return w.Number() == number })
		switch {
		case i < start:
			list = append(list, wireField{f, field})
		case f.Cardinality() == protoreflect.Repeated:
			first := list[i].bytes
			list[i].bytes = first[:cap(first)-cap(rest)] // up to rest, since both are parts of b
		case f.Kind() == protoreflect.MessageKind:
			return nil, fmt.Errorf("the field %q is there twice", f.Name())
		default:
			list[i].bytes = field
		}
	}
	return list, nil
}

// wireType returns the wire type of a value of f.
func wireType(f protoreflect.FieldDescriptor) protowire.Type {
	switch f.Kind() {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.DoubleKind:
		return protowire.Fixed64Type
	}
	return protowire.VarintType
}

// suits reports whether f can have this wire type.
func suits(f protoreflect.FieldDescriptor, kind protowire.Type) bool {
	return kind == wireType(f) || packed(f, kind)
}

// packed reports whether a value of this wire type has several numbers of a list.
func packed(f protoreflect.FieldDescriptor, kind protowire.Type) bool {
	return kind == protowire.BytesType && f.IsList() && wireType(f) != kind
}

// next removes the next value from w, and returns it with its wire type. It returns false if there is no value. A length prefix is not part
// of the result.
func (w *wireField) next() (b []byte, kind protowire.Type, ok bool) {
	for len(w.bytes) > 0 {
		number, kind, tag := protowire.ConsumeTag(w.bytes)
		size := protowire.ConsumeFieldValue(number, kind, w.bytes[tag:])
		b := w.bytes[tag : tag+size]
		w.bytes = w.bytes[tag+size:]
		if number != w.Number() || !suits(w.FieldDescriptor, kind) {
			continue
		}
		if kind == protowire.BytesType {
			b, _ = protowire.ConsumeBytes(b)
		}
		return b, kind, true
	}
	return nil, 0, false
}

// sized inserts the length of out[start:] before it.
func sized(out []byte, start int) []byte {
	var length [10]byte
	return slices.Insert(out, start, protowire.AppendVarint(length[:0], uint64(len(out)-start))...)
}

// field returns a field that was read from protobuf, and false if it is unset.
func (o *Object) field(name string) (wireField, bool) {
	for _, w := range o.fields {
		if string(w.Name()) == name {
			return w, true
		}
	}
	return wireField{}, false
}

// translated returns the JSON value of a field that was read from protobuf, or nil if it is unset.
func (o *Object) translated(name string) []byte {
	w, ok := o.field(name)
	if !ok {
		return nil
	}
	var err error
	if o.token, err = w.appendJSON(o.token[:0], 0); err != nil {
		o.at(name, -1, func() { o.fail("%w", err) })
		return nil
	}
	return o.token
}

// typeOf returns the field of the schema with this name, or nil after an error.
func (o *Object) typeOf(name string) protoreflect.FieldDescriptor {
	f := o.is.Fields().ByName(protoreflect.Name(name))
	if f == nil {
		o.fail("%s has no field %s in protobuf", o.is.FullName(), name)
	}
	return f
}

// put writes a field. The function write writes its value in JSON.
func (o *Object) put(name string, write func()) {
	if o.is == nil {
		o.key(name)
		write()
		return
	}
	out := o.out
	o.out = o.token[:0]
	write()
	o.out, o.token = out, o.out
	if o.err != nil {
		return
	}
	if t := o.typeOf(name); t != nil {
		var err error
		if o.out, err = appendWire(o.out, t, o.token); err != nil {
			o.at(name, -1, func() { o.fail("%w", err) })
		}
	}
}

// nest writes a message inside o in protobuf.
func (o *Object) nest(name string, item int, f func(*Object)) {
	t := o.typeOf(name)
	if o.err != nil {
		return
	}
	o.out = protowire.AppendTag(o.out, t.Number(), protowire.BytesType)
	start := len(o.out)
	o.at(name, item, func() { o.inner(t.Message(), nil, f) })
	o.out = sized(o.out, start)
}
