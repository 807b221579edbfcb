package strictjson

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Unmarshal reads text into v, a pointer to a new value, like json.Unmarshal. But it rejects unknown fields, duplicate fields, text
// after the value, and invalid UTF-8. Decoder.Decode explains skip.
func Unmarshal(text []byte, v any, skip ...string) error { return New(text).Decode(v, skip...) }

// New returns a Decoder for text, with no options set.
func New(text []byte) *Decoder { return &Decoder{Scanner: Scanner{Text: string(text)}} }

// Decoder is Unmarshal with options.
type Decoder struct {
	Scanner
	// Exact makes field names case-sensitive, unlike json.Unmarshal. It also rejects null in place of an object.
	Exact bool
	// Lenient ignores fields that are not known.
	Lenient bool
	// Own decodes v if its type has a custom format, and reports whether it has. If Own is nil, json.Unmarshaler is used.
	Own func(v reflect.Value) (bool, error)
	// Unmarshal, if it is set, is called in place of v.UnmarshalJSON.
	Unmarshal func(v json.Unmarshaler, text []byte) error
	// Count is called with the new length before a list or map grows by one member. An error stops the decoding.
	Count func(n int) error
	// Fields overrides the names that encoding/json gives to the fields of structs.
	Fields map[reflect.Type][]Field

	found map[reflect.Type][]Field // by jsonFields
}

// Decode reads the whole text into v, a pointer to a new value. If v is a struct without a custom format, members named in skip are
// ignored.
func (d *Decoder) Decode(v any, skip ...string) error {
	value := reflect.ValueOf(v).Elem()
	read := d.Value
	if _, own := v.(json.Unmarshaler); !own && len(skip) > 0 {
		read = func(v reflect.Value) error { return d.Struct(v, skip...) }
	}
	if err := read(value); err != nil {
		return err
	}
	return d.End()
}

// Read reads the next value into v, a pointer to a new value.
func (d *Decoder) Read(v any) error { return d.Value(reflect.ValueOf(v).Elem()) }

// Find reads the member name of the next object into v, if that member exists. It does not advance the decoder.
func (d *Decoder) Find(name string, v any) error {
	begin := d.Scanner
	err := d.Object(func(n string, _ int) error {
		if n != name && (d.Exact || !strings.EqualFold(n, name)) {
			return d.Skip()
		}
		if err := d.Read(v); err != nil {
			return Within(name, err)
		}
		return errFound
	})
	d.Scanner = begin
	if err == errFound {
		return nil
	}
	return err
}

var errFound = errors.New("found")

// Value reads the next value into v, which is new.
func (d *Decoder) Value(v reflect.Value) error {
	if d.Own != nil {
		if own, err := d.Own(v); own {
			return err
		}
	} else if own, ok := v.Addr().Interface().(json.Unmarshaler); ok {
		return d.unmarshaler(own)
	}
	if (v.Kind() != reflect.Struct || !d.Exact) && d.ReadNull() {
		return nil
	}
	switch v.Kind() {
	case reflect.Struct:
		return d.Struct(v)
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
			return d.bytes(v)
		}
		return d.items(v)
	case reflect.Map:
		return d.table(v)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return d.Value(v.Elem())
	}
	return d.plain(v)
}

// unmarshaler decodes a value with its own UnmarshalJSON method.
func (d *Decoder) unmarshaler(v json.Unmarshaler) error {
	text, err := d.Raw()
	if err != nil {
		return err
	}

	if d.Unmarshal != nil {
		err = d.Unmarshal(v, []byte(text))
	} else {
		err = v.UnmarshalJSON([]byte(text))
	}
	if e, ok := err.(*Error); ok && e.At >= 0 {
		e.At += d.At - len(text)
	}
	return err
}

// Raw reads any value and returns its text. It rejects duplicate fields.
func (d *Decoder) Raw() (string, error) {
	start := d.Next()
	err := d.skip(true)
	return d.Text[start:d.At], err
}

// plain reads a string, a number or a boolean.
func (d *Decoder) plain(v reflect.Value) error {
	switch v.Kind() {
	case reflect.Bool:
		b, err := d.ReadBool()
		v.SetBool(b)
		return err
	case reflect.String:
		s, err := d.ReadString()
		v.SetString(s)
		return err
	}
	start := d.Next()
	if !v.CanInt() && !v.CanUint() && !v.CanFloat() {
		return d.fail(start, "no value can be here: remove it")
	}
	text, err := d.ReadNumber()
	if err != nil {
		return err
	}
	what := "a number that is not as large"
	switch bits := v.Type().Bits(); {
	case v.CanInt():
		var n int64
		n, err = strconv.ParseInt(text, 10, bits)
		v.SetInt(n)
		what = "a whole number of up to BITS bits"
	case v.CanUint():
		var n uint64
		n, err = strconv.ParseUint(text, 10, bits)
		v.SetUint(n)
		what = "a whole number from 0 on, of up to BITS bits"
	default:
		var x float64
		x, err = strconv.ParseFloat(text, bits)
		v.SetFloat(x)
	}
	if err != nil {
		d.At = start
		return d.Expected(strings.Replace(what, "BITS", strconv.Itoa(v.Type().Bits()), 1))
	}
	return nil
}

// items reads an array into a slice or an array.
func (d *Decoder) items(v reflect.Value) error {
	begin, n := d.Scanner, 0
	err := d.Array(func(int, int) error {
		n++
		if err := d.count(n); err != nil {
			return err
		}
		return d.Skip()
	})
	if err != nil {
		return err
	}
	d.Scanner = begin
	if v.Kind() == reflect.Slice {
		v.Set(reflect.MakeSlice(v.Type(), n, n))
	}
	if n != v.Len() {
		return fmt.Errorf("%d items, and there must be %d", n, v.Len())
	}
	return d.Array(func(i, _ int) error {
		if err := d.Value(v.Index(i)); err != nil {
			return Within("["+strconv.Itoa(i)+"]", err)
		}
		return nil
	})
}

func (d *Decoder) count(n int) error {
	if d.Count == nil {
		return nil
	}
	return d.Count(n)
}

// bytes reads base64.
func (d *Decoder) bytes(v reflect.Value) error {
	start := d.Next()
	text, err := d.quoted()
	if err != nil {
		return err
	}
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		d.At = start
		return d.Expected("base64")
	}
	v.SetBytes(data)
	return nil
}

// table reads a map with string keys.
func (d *Decoder) table(v reflect.Value) error {
	t := v.Type()
	v.Set(reflect.MakeMap(t))
	return d.Object(func(name string, at int) error {
		if err := d.count(v.Len() + 1); err != nil {
			return err
		}
		key := reflect.ValueOf(strings.Clone(name)).Convert(t.Key())
		if v.MapIndex(key).IsValid() {
			return d.twice(name, at)
		}
		value := reflect.New(t.Elem()).Elem()
		if err := d.Value(value); err != nil {
			return Within("["+strconv.Quote(name[:min(80, len(name))])+"]", err)
		}
		v.SetMapIndex(key, value)
		return nil
	})
}

// Struct reads an object into the fields of v. Members named in skip are ignored.
func (d *Decoder) Struct(v reflect.Value, skip ...string) error {
	known := d.fieldsOf(v.Type())
	seen := make([]bool, len(known)+len(skip))
	return d.Object(func(name string, at int) error {
		i := slices.Index(skip, name)
		if i >= 0 {
			i += len(known)
		} else {
			i = d.find(known, name)
		}
		switch {
		case i < 0 && d.Lenient:
			return d.Skip()
		case i < 0:
			return d.fail(at, "field %.80q is not known: %s", name, instead(known))
		case seen[i]:
			return d.twice(name, at)
		}
		seen[i] = true
		if i >= len(known) {
			return d.Skip()
		}
		field := v.FieldByIndex(known[i].Index)
		field.SetZero()
		return Within(known[i].Name, d.Value(field))
	})
}

// find returns the index in known of the field called name, -1 if it is not known.
func (d *Decoder) find(known []Field, name string) int {
	for i := range known {
		if known[i].Name == name {
			return i
		}
	}
	if d.Exact {
		return -1
	}
	return slices.IndexFunc(known, func(f Field) bool { return strings.EqualFold(f.Name, name) })
}

const mostListed = 12

// instead returns the advice for an unknown field.
func instead(known []Field) string {
	if len(known) == 0 || len(known) > mostListed {
		return "remove it"
	}
	all := make([]string, len(known))
	for i, f := range known {
		all[i] = f.Name
	}
	return "remove it, or use one of " + strings.Join(all, ", ")
}
