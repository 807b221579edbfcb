package daemon_test

import (
	"encoding/base64"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// markers hands out texts that can be found again, and knows what each one marks.
type markers struct {
	web    string   // the address in a URL
	marked []string // by the number in the marker: "FIELD as FORM"
}

const markerPrefix = "canary"

// anyMarker matches a marker, also in base64.
var anyMarker = regexp.MustCompile(`canary\d{3}|Y2FuYXJ5[\w+/]{4}`)

// next returns a new marker.
func (m *markers) next(marks string) string {
	m.marked = append(m.marked, marks)
	return fmt.Sprintf("%s%03d", markerPrefix, len(m.marked)-1)
}

// in returns what the markers in a text mark.
func (m *markers) in(text string) (marked []string) {
	for _, marker := range anyMarker.FindAllString(text, -1) {
		if plain, err := base64.StdEncoding.DecodeString(marker); err == nil {
			marker = string(plain)
		}

		number, _ := strconv.Atoi(strings.TrimPrefix(marker, markerPrefix))
		marked = append(marked, m.marked[number])
	}
	return marked
}

// forms are the texts around a marker. A line is also a valid path, and a word a valid id.
var forms = []struct{ name, text string }{
	{"a line", "/x MARKER"},
	{"a word", "x=MARKER"},
	{"a URL", "http://user:MARKER@WEB/x?MARKER"},
}

// textsFor returns a text with a new marker in each form.
func (m *markers) textsFor(f textField) (texts []string) {
	for _, form := range forms {
		marker := m.next(f.name + " as " + form.name)
		text := strings.NewReplacer("MARKER", marker, "WEB", m.web).Replace(form.text)
		isOpaque := f.of == reflect.TypeFor[msg.Opaque]()

		switch {
		case f.of.Kind() == reflect.Slice:
			text = marker // at the start, so that its base64 is known
		case isOpaque && form.name == "a line":
			text = fmt.Sprintf(`{"volumes":[{"container_path":%q}]}`, text)
		case isOpaque:
			text = fmt.Sprintf(`{"type":"DOCKER","docker":{"image":%q}}`, text)
		case form.name == "a word" && strings.HasSuffix(f.name, ".Arguments"):
			text += "\x00"
		}
		texts = append(texts, text)
	}
	return texts
}

// markEach returns values of T, of which each is zero but for one marked text.
func markEach[T any](m *markers, name string) (all []T) {
	for _, f := range textFields(name, reflect.TypeFor[T]()) {
		for _, text := range m.textsFor(f) {
			all = append(all, f.build(text).Interface().(T))
		}
	}
	return all
}

// textField is a string or a slice of bytes somewhere in a type.
type textField struct {
	name  string
	of    reflect.Type
	build func(text string) reflect.Value // returns a value of the outer type, with only this text in it
}

// textFields returns all exported texts in a type. A map gets its element under the key "*", which is the default role.
func textFields(name string, t reflect.Type) (fields []textField) {
	within := func(name string, inner reflect.Type, put func(outer, inner reflect.Value)) {
		for _, f := range textFields(name, inner) {
			fields = append(fields, textField{f.name, f.of, func(text string) reflect.Value {
				outer := reflect.New(t).Elem()
				put(outer, f.build(text))
				return outer
			}})
		}
	}
	setEntry := func(outer, key, element reflect.Value) {
		outer.Set(reflect.MakeMap(t))
		outer.SetMapIndex(key.Convert(t.Key()), element)
	}

	switch kind := t.Kind(); {
	case kind == reflect.String || t == reflect.TypeFor[[]byte]():
		return []textField{{name, t, func(text string) reflect.Value { return reflect.ValueOf(text).Convert(t) }}}
	case kind == reflect.Pointer:
		within(name, t.Elem(), func(outer, inner reflect.Value) {
			outer.Set(reflect.New(t.Elem()))
			outer.Elem().Set(inner)
		})
	case kind == reflect.Slice:
		within(name, t.Elem(), func(outer, inner reflect.Value) { outer.Set(reflect.Append(outer, inner)) })
	case kind == reflect.Map:
		within(name+".key", t.Key(), func(outer, key reflect.Value) { setEntry(outer, key, reflect.Zero(t.Elem())) })
		within(name, t.Elem(), func(outer, element reflect.Value) { setEntry(outer, reflect.ValueOf("*"), element) })
	case kind == reflect.Struct:
		for i := range t.NumField() {
			if f := t.Field(i); f.IsExported() {
				within(name+"."+f.Name, f.Type, func(outer, inner reflect.Value) { outer.Field(i).Set(inner) })
			}
		}
	case kind == reflect.Interface || kind == reflect.Array:
		panic("teach textFields to mark " + name)
	}
	return fields
}
