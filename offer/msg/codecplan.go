package msg

import "reflect"

// A plan has all that the codec must know of a type. With it, no value needs a lookup in a map.
type plan struct {
	reflect.Type
	form   form
	name   string
	fields []fieldPlan      // of a struct
	elem   *plan            // of a list, a map or a pointer
	names  []string         // of the values, if they have names
	types  map[string]*plan // of an interface, by name
}

type fieldPlan struct {
	*plan
	name string
	key  string // as in the text: "name":
}

// A form says how a value is written.
type form uint8

const (
	byKind form = iota // as is usual for its reflect.Kind
	asUUID
	asOwnForm
	asName
	asBytes
)

type planTable map[reflect.Type]*plan

// plans has a plan for each type within messages, inputs and kept records. messagePlans has the plans of the messages, by name.
var plans, messagePlans = makePlans()

func makePlans() (planTable, map[string]*plan) {
	all := planTable{}
	all.addSet(inputs)
	all.addSet(kept)
	return all, all.addSet(messages)
}

// addSet adds the types of s, and returns their plans by name.
func (all planTable) addSet(s set) map[string]*plan {
	byName := map[string]*plan{}
	for name, t := range s { // any order: it fills maps
		byName[name] = all.add(t)
	}
	return byName
}

// add adds t and all types within it, and returns its plan.
func (all planTable) add(t reflect.Type) *plan {
	if all[t] != nil {
		return all[t]
	}

	p := &plan{Type: t, name: t.Name(), names: names[t]}
	all[t] = p

	switch kind := t.Kind(); {
	case t == uuidType:
		p.form = asUUID
	case ownForm[t]:
		p.form = asOwnForm
	case p.names != nil:
		p.form = asName
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		p.form = asBytes
	case kind == reflect.Slice, kind == reflect.Map, kind == reflect.Pointer:
		p.elem = all.add(t.Elem())
	case kind == reflect.Interface:
		p.types = all.addSet(sets[t])
	case kind == reflect.Struct:
		for f := range t.Fields() {
			name := fieldName(f.Name)
			p.fields = append(p.fields, fieldPlan{plan: all.add(f.Type), name: name, key: `"` + name + `":`})
		}
	}

	return p
}
