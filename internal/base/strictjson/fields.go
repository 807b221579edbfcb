package strictjson

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// Field maps a JSON name to a field of a struct.
type Field struct {
	Name  string
	Index []int // for reflect.Value.FieldByIndex
}

func (d *Decoder) fieldsOf(t reflect.Type) []Field {
	if own, ok := d.Fields[t]; ok {
		return own
	}
	fields, ok := d.found[t]
	if !ok {
		fields = jsonFields(t)
		if d.found == nil {
			d.found = map[reflect.Type][]Field{}
		}
		d.found[t] = fields
	}
	return fields
}

// jsonFields lists the fields of a struct that encoding/json would read, by the names that their tags give them.
func jsonFields(t reflect.Type) []Field {
	list := make([]Field, 0, t.NumField())
	for i := range t.NumField() {
		f := t.Field(i)
		tag := f.Tag.Get("json")
		name, _, _ := strings.Cut(tag, ",")
		switch {
		case tag == "-":
		case f.Anonymous && name == "" && f.Type.Kind() == reflect.Struct:
			for _, inner := range jsonFields(f.Type) {
				list = addField(list, Field{inner.Name, append([]int{i}, inner.Index...)})
			}
		case f.IsExported():
			list = addField(list, Field{cmp.Or(name, f.Name), f.Index})
		}
	}
	return list
}

// addField adds f to list. If two fields have the same name, the less deeply embedded field wins.
func addField(list []Field, f Field) []Field {
	i := slices.IndexFunc(list, func(other Field) bool { return other.Name == f.Name })
	if i < 0 {
		return append(list, f)
	}
	if len(f.Index) < len(list[i].Index) {
		list[i] = f
	}
	return list
}
