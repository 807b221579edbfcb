package msg

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Estimates returns the size of m with and without reflection; -1 if only the codec can judge it.
func Estimates(m Message) (plain, shortcut int) {
	var x estimate
	if !x.addTagged(reflect.ValueOf(m)) {
		x = -1
	}

	y, ok := estimateOf(m)
	if !ok {
		y = -1
	}
	return int(x), int(y)
}

// ReadsQuickly reports whether a Codec needs no full reader for text.
func ReadsQuickly(text []byte) bool {
	q := quickReader{full: newReader()}
	_, ok := q.message(text, DefaultCodecBounds())
	return ok
}

// PlainText writes a valid message without plans.
func PlainText(m Message) string { return opening + plainTagged(reflect.ValueOf(m)) }

func plainTagged(v reflect.Value) string {
	tag := `"type":"` + v.Type().Name() + `"`
	return strings.Join(append([]string{tag}, plainFields(v)...), ",") + "}"
}

func plainFields(v reflect.Value) (list []string) {
	for field, value := range v.Fields() {
		if !value.IsZero() || hasNames(value) {
			list = append(list, `"`+fieldName(field.Name)+`":`+plainValue(value))
		}
	}
	return list
}

func plainValue(v reflect.Value) string {
	switch t := v.Type(); {
	case t == uuidType:
		return fmt.Sprintf(`"%x"`, [16]byte(v.Interface().(UUID)))
	case hasOwnForm(v):
		text, _ := v.Interface().(json.Marshaler).MarshalJSON()
		return string(text)
	case hasNames(v) && v.Uint() < uint64(len(names[t])):
		return plainJSON(names[t][v.Uint()])
	case v.CanUint():
		return plainJSON(v.Uint())
	case v.CanInt():
		return plainJSON(v.Int())
	case t.Kind() == reflect.String:
		return plainJSON(v.String())
	case t.Kind() == reflect.Bool, t == reflect.TypeFor[[]byte]():
		return plainJSON(v.Interface())
	case t.Kind() == reflect.Struct:
		return "{" + strings.Join(plainFields(v), ",") + "}"
	case v.CanFloat():
		return fmt.Sprint(v.Float())
	case v.IsNil():
		return "null"
	case t.Kind() == reflect.Pointer:
		return plainValue(v.Elem())
	case t.Kind() == reflect.Interface:
		return "{" + plainTagged(v.Elem())
	}
	return plainMembers(v)
}

func plainMembers(v reflect.Value) string {
	var members []string
	if v.Kind() == reflect.Slice {
		for _, item := range v.Seq2() {
			members = append(members, plainValue(item))
		}
		return "[" + strings.Join(members, ",") + "]"
	}

	keys := slices.SortedFunc(v.Seq(), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
	for _, key := range keys {
		members = append(members, plainValue(key)+":"+plainValue(v.MapIndex(key)))
	}
	return "{" + strings.Join(members, ",") + "}"
}

func plainJSON(x any) string {
	text, _ := json.Marshal(x)
	return string(text)
}
