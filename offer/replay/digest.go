package replay

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
)

var (
	marshalerType = reflect.TypeFor[json.Marshaler]()
	errorType     = reflect.TypeFor[error]()
	metricsType   = reflect.TypeFor[[]master.Metric]()
)

// digestForm is the form of the digests in new tapes. A header without a form means form 1 (inForm1).
const digestForm = 2

// digest is a hash of the results of a step: FNV-1a with 64 bits. Different values have different input bytes. A value
// with its own JSON form is hashed in this form, and an error as its text. Of other structs, each exported field that
// is not zero counts, with its name. So a new field changes no digest as long as it is zero, or if it has the tag
// digest:"-".
type digest struct {
	form   int
	sum    uint64
	b      []byte
	shapes map[reflect.Type]*shape
}

// shape is the information about a type that a digest needs.
type shape struct {
	json   bool     // the type has its own JSON form
	zero   string   // JSON of the zero value
	fields []string // of a struct; "": the field does not count
}

const fnvBasis, fnvPrime = 14695981039346656037, 1099511628211

func (d *digest) reset() { d.sum = fnvBasis }

// outcome adds a step's error and the next deadline.
func (d *digest) outcome(err error, at offer.Time, any bool) {
	d.b = d.b[:0]
	if err != nil {
		d.text(err.Error())
	}
	if any {
		d.number(uint64(at))
	}
	d.number(uint64(len(d.b)))
	d.mix()
}

// effects adds the effects of a machine's Ready.
func (d *digest) effects(rd any) {
	d.b = d.b[:0]
	if any := d.value(reflect.Indirect(reflect.ValueOf(rd))); any || d.form > 1 { // otherwise there are only effects that form 1 does not know
		d.mix()
	}
}

func (d *digest) mix() {
	h := d.sum
	for _, c := range d.b {
		h = (h ^ uint64(c)) * fnvPrime
	}
	d.sum = h
}

func (d *digest) number(n uint64) { d.b = binary.AppendUvarint(d.b, n) }

func (d *digest) text(s string) {
	d.number(uint64(len(s)))
	d.b = append(d.b, s...)
}

func (d *digest) shapeOf(t reflect.Type) *shape {
	if s := d.shapes[t]; s != nil {
		return s
	}
	s := &shape{json: t.Kind() != reflect.Interface && t.Implements(marshalerType)}
	switch {
	case s.json && t.Kind() != reflect.Pointer:
		s.zero = jsonOf(reflect.Zero(t))
	case t.Kind() == reflect.Struct:
		s.fields = make([]string, t.NumField())
		for i := range s.fields {
			if f := t.Field(i); f.IsExported() && f.Tag.Get("digest") != "-" && (d.form > 1 || inForm1(t.String(), f.Name)) {
				s.fields[i] = f.Name
			}
		}
	}
	if d.shapes == nil {
		d.shapes = map[reflect.Type]*shape{}
	}
	d.shapes[t] = s
	return s
}

func jsonOf(v reflect.Value) string {
	text, err := v.Interface().(json.Marshaler).MarshalJSON()
	if err != nil {
		text = append(text, err.Error()...)
	}
	return string(text)
}

// value adds v. It returns false if v is empty: a zero value, an empty list, or a struct of such fields.
func (d *digest) value(v reflect.Value) bool {
	s := d.shapeOf(v.Type())
	if s.json && (v.Kind() != reflect.Pointer || !v.IsNil()) {
		text := jsonOf(v)
		d.text(text)
		return text != s.zero
	}
	switch v.Kind() {
	case reflect.Bool:
		if v.Bool() {
			d.number(1)
			return true
		}
		d.number(0)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		d.b = binary.AppendVarint(d.b, v.Int())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		d.number(v.Uint())
	case reflect.Float64:
		d.number(math.Float64bits(v.Float()))
	case reflect.String:
		d.text(v.String())
	case reflect.Struct:
		return d.fields(v, s.fields)
	case reflect.Slice, reflect.Array:
		d.list(v)
		return v.Len() > 0
	case reflect.Map:
		d.table(v)
		return v.Len() > 0
	case reflect.Pointer, reflect.Interface:
		d.inner(v)
	}
	return !v.IsZero()
}

func (d *digest) fields(v reflect.Value, names []string) (any bool) {
	for i, name := range names {
		switch {
		case name == "":
		case d.form == 1:
			any = d.value(v.Field(i)) || any
		default:
			before := len(d.b)
			d.text(name)
			if d.value(v.Field(i)) {
				any = true
			} else {
				d.b = d.b[:before]
			}
		}
	}
	if d.form > 1 {
		d.number(0) // no name: the end
	}
	return any
}

// isLaterMetric reports whether released tapes lack a metric. No digest includes it, so that these tapes still match.
func isLaterMetric(m master.Metric) bool { return strings.HasPrefix(m.Name, "master/tasks_waiting") }

func (d *digest) list(v reflect.Value) {
	if v.Type() == metricsType {
		metrics := slices.Clone(v.Interface().([]master.Metric))
		v = reflect.ValueOf(slices.DeleteFunc(metrics, isLaterMetric))
	}

	d.number(uint64(v.Len()))
	if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
		d.b = append(d.b, v.Bytes()...)
		return
	}
	for i := range v.Len() {
		d.value(v.Index(i))
	}
}

// table adds the members of a map, sorted by their keys, which are texts.
func (d *digest) table(v reflect.Value) {
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
	d.number(uint64(len(keys)))
	for _, k := range keys {
		d.value(k)
		d.value(v.MapIndex(k))
	}
}

func (d *digest) inner(v reflect.Value) {
	switch {
	case v.IsNil():
		d.number(0)
	case v.Type() == errorType:
		d.number(1)
		d.text(v.Interface().(error).Error())
	case v.Kind() == reflect.Pointer:
		d.number(1)
		d.value(v.Elem())
	default:
		d.text(v.Elem().Type().Name())
		d.value(v.Elem())
	}
}

// name returns the name of a value's type, without its package.
func name(x any) string {
	if x == nil {
		return "nothing"
	}
	return reflect.TypeOf(x).Name()
}
