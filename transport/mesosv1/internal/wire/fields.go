package wire

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Each function of this file is for one kind of field. It reads a field into v, or writes v.

// Text is a string.
func Text[S ~string](o *Object, name string, v *S, n need) {
	o.value(name, n, *v != "", func(b []byte) error {
		s, err := quoted(b)
		*v = S(s)
		return err
	}, func() { o.quote(name, string(*v)) })
}

// quoted reads a string of JSON.
func quoted(b []byte) (string, error) {
	if b[0] != '"' {
		return "", fmt.Errorf("a string is expected, not %.40s", b)
	}
	return unquote(b), nil
}

// quote writes the string s of a field. JSON cannot hold invalid UTF-8. In a client this is an error, because the master would run another
// command. A master replaces it, because it passes on texts of tasks.
func (o *Object) quote(name, s string) {
	if o.Form.Master == nil && !utf8.ValidString(s) {
		o.at(name, -1, func() { o.fail("%.80q is not UTF-8; all strings in a message must be UTF-8", s) })
		return
	}
	o.out = AppendString(o.out, s)
}

// ID is an id in its object: {"value":"…"}.
func ID[S ~string](o *Object, name string, v *S, n need) {
	if o.reading || *v != "" || n == Must {
		Message(o, name, n, func(o *Object) { Text(o, "value", v, Must) })
	}
}

// enum is one name of a list. An unknown name counts as unset.
func enum(o *Object, name string, v *string, known []string, n need) {
	read := *v
	Text(o, name, &read, n)
	if !o.reading || o.err != nil {
		return
	}
	*v = ""
	for _, k := range known {
		if k == read {
			*v = k
		}
	}
	if *v == "" && n == Must {
		o.at(name, -1, func() { o.fail("%.40q is not one of %s", read, strings.Join(known, ", ")) })
	}
}

// Flag is a bool. It is always written, even if it is false.
func Flag(o *Object, name string, v *bool) {
	o.value(name, May, true, func(b []byte) error {
		x, err := truthOf(b)
		*v = x
		return err
	}, func() { o.out = strconv.AppendBool(o.out, *v) })
}

// truthOf reads a bool, which may be in a string.
func truthOf(b []byte) (bool, error) {
	x, err := strconv.ParseBool(strings.Trim(string(b), `"`))
	if err != nil || len(b) < 4 {
		return false, fmt.Errorf("true or false is expected, not %.40s", b)
	}
	return x, nil
}

// Number is a whole number of at most so many bits.
func Number[N ~int | ~int32 | ~int64 | ~uint32](o *Object, name string, v *N, n need) {
	o.value(name, n, *v != 0, func(b []byte) error {
		x, err := whole(b)
		if err == nil && int64(N(x)) != x {
			err = fmt.Errorf("%d is out of range", x)
		}
		*v = N(x)
		return err
	}, func() { o.out = strconv.AppendInt(o.out, int64(*v), 10) })
}

// Blob is a byte string in base64.
func Blob(o *Object, name string, v *[]byte, n need) {
	o.value(name, n, *v != nil, func(b []byte) (err error) {
		if b[0] != '"' {
			return fmt.Errorf("base64 in a string is expected, not %.40s", b)
		}
		*v, err = base64.StdEncoding.DecodeString(unquote(b))
		return err
	}, func() {
		o.out = append(o.out, '"')
		o.out = base64.StdEncoding.AppendEncode(o.out, *v)
		o.out = append(o.out, '"')
	})
}

// Message is a message inside o. f lists its fields. Before writing, the caller must check that there is something to write.
func Message(o *Object, name string, n need, f func(*Object)) {
	switch {
	case o.is == nil:
		o.value(name, n, true, func(b []byte) error {
			o.at(name, -1, func() { o.inner(nil, b, f) })
			return nil
		}, func() { o.at(name, -1, func() { o.inner(nil, nil, f) }) })
	case !o.reading:
		o.nest(name, -1, f)
	default:
		w, ok := o.field(name)
		if !ok {
			o.missing(name, n)
			return
		}
		t := w.Message()
		b, _, _ := w.next()
		o.at(name, -1, func() { o.inner(t, b, f) })
	}
}

// Pointer is an object that may be absent.
func Pointer[T any](o *Object, name string, v **T, f func(*Object, *T)) {
	if !o.reading && *v == nil {
		return
	}
	Message(o, name, May, func(o *Object) {
		if *v == nil {
			*v = new(T)
		}
		f(o, *v)
	})
}

// List is a list of messages. In JSON a single object counts as a list with one item.
func List[T any](o *Object, name string, v *[]T, f func(*Object, *T)) {
	one := func(t protoreflect.MessageDescriptor, i int, b []byte) {
		var zero T
		*v = append(doubled(*v, 1), zero)
		o.at(name, i, func() { o.inner(t, b, func(o *Object) { f(o, &(*v)[len(*v)-1]) }) })
	}
	switch {
	case o.is == nil:
		o.value(name, May, len(*v) > 0, func(b []byte) error {
			return each(b, func(i int, b []byte) { one(nil, i, b) }, o.codec)
		}, func() {
			o.out = append(o.out, '[')
			for i := range *v {
				if i > 0 {
					o.out = append(o.out, ',')
				}
				o.at(name, i, func() { o.inner(nil, nil, func(o *Object) { f(o, &(*v)[i]) }) })
			}
			o.out = append(o.out, ']')
		})
	case !o.reading:
		for i := range *v {
			o.nest(name, i, func(o *Object) { f(o, &(*v)[i]) })
		}
	default:
		w, ok := o.field(name)
		for i := 0; ok && o.err == nil; i++ {
			var b []byte
			if b, _, ok = w.next(); ok {
				one(w.Message(), i, b)
			}
		}
	}
}

// Texts is a list of strings.
func Texts[S ~string](o *Object, name string, v *[]S) {
	o.value(name, May, len(*v) > 0, func(b []byte) error {
		return each(b, func(i int, b []byte) {
			s, err := quoted(b)
			if err != nil {
				o.at(name, i, func() { o.fail("%w", err) })
			}
			*v = append(*v, S(s))
		}, o.codec)
	}, func() {
		o.out = append(o.out, '[')
		for i, s := range *v {
			if i > 0 {
				o.out = append(o.out, ',')
			}
			o.quote(name, string(s))
		}
		o.out = append(o.out, ']')
	})
}

// ids is a list of ids.
func ids[S ~string](o *Object, name string, v *[]S) {
	List(o, name, v, func(o *Object, s *S) { Text(o, "value", s, Must) })
}

// each calls f for all items of a list that are not null. It stops after an error.
func each(b []byte, f func(i int, b []byte), c *codec) error {
	if b[0] == '{' {
		f(0, b)
		return nil
	}
	if b[0] != '[' {
		return fmt.Errorf("a list is expected, not %.40s", b)
	}
	i := 0
	c.outline.items(b, func(b []byte) bool {
		if string(b) != "null" {
			f(i, b)
		}
		i++
		return c.err == nil
	})
	return nil
}

// Own is a value with its own JSON functions.
func Own(o *Object, name string, n need, there bool, read func([]byte) error, write func() ([]byte, error)) {
	o.value(name, n, there, read, func() {
		b, err := write()
		if err != nil {
			o.at(name, -1, func() { o.fail("%w", err) })
			return
		}
		o.out = append(o.out, b...)
	})
}

// numbers is a list of whole numbers.
func numbers(o *Object, name string, v *[]int) {
	o.value(name, May, len(*v) > 0, func(b []byte) error {
		return each(b, func(i int, b []byte) {
			n, err := whole(b)
			if err != nil || int64(int(n)) != n {
				o.at(name, i, func() { o.fail("a whole number is expected, not %.40s", b) })
				return
			}
			*v = append(*v, int(n))
		}, o.codec)
	}, func() {
		o.out = append(o.out, '[')
		for i, n := range *v {
			if i > 0 {
				o.out = append(o.out, ',')
			}
			o.out = strconv.AppendInt(o.out, int64(n), 10)
		}
		o.out = append(o.out, ']')
	})
}
