package simulate

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/replay"
)

// census counts the elements of all maps, slices and channels that can be reached from some values. It finds them by reflection, so
// new fields are counted too. It does not count bytes, and skips the types of this package.
type census struct {
	counts map[string]int // by type and field
	seen   map[visit]bool
	named  map[reflect.Type][]string // names of the fields of each type in counts
	all    bool                      // also count this package's types
}

type visit struct {
	at uintptr
	t  reflect.Type
}

// own is the path of this package.
var own = reflect.TypeFor[census]().PkgPath()

// recorder is the path of the package that writes tapes. Its memory depends on the types of the messages, not on the run.
var recorder = reflect.TypeFor[replay.Header]().PkgPath()

// reportedStatus is the last update of a task that a master reports. Its parts count under this name, and not with those of other
// updates, because they stay in the history of completed tasks.
const reportedStatus = "master.TaskReport.Forwarded"

// countAll counts everything that can be reached from roots, which are pointers.
func countAll(roots ...any) census {
	c := census{counts: map[string]int{}, seen: map[visit]bool{}}
	for _, x := range roots {
		c.add(x)
	}
	return c
}

func (c *census) add(root any) { c.enter(reflect.ValueOf(root), "") }

// enter counts v, the value of the field called name.
func (c *census) enter(v reflect.Value, name string) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() && !c.was(v.Pointer(), v.Type()) {
			c.enter(v.Elem(), name)
		}
	case reflect.Interface:
		if !v.IsNil() {
			c.enter(v.Elem(), name)
		}
	case reflect.Struct:
		c.fields(v, name)
	case reflect.Map:
		if v.IsNil() || c.was(v.Pointer(), v.Type()) {
			return
		}
		c.counts[name] += v.Len()
		if holds(v.Type().Elem()) || holds(v.Type().Key()) {
			for it := v.MapRange(); it.Next(); {
				c.enter(it.Key(), name)
				c.enter(it.Value(), name)
			}
		}
	case reflect.Chan:
		c.counts[name] += v.Len()
	case reflect.Slice, reflect.Array:
		c.list(v, name)
	}
}

func (c *census) list(v reflect.Value, name string) {
	if v.Kind() == reflect.Slice {
		if v.Len() == 0 || v.Type().Elem().Kind() == reflect.Uint8 || c.was(v.Pointer(), v.Type()) {
			return
		}
		c.counts[name] += v.Len()
	}
	if !holds(v.Type().Elem()) {
		return
	}
	for i := range v.Len() {
		c.enter(v.Index(i), name)
	}
}

func (c *census) fields(v reflect.Value, name string) {
	t := v.Type()
	if t.PkgPath() == own && !c.all || t.PkgPath() == recorder {
		return
	}
	if t.Name() == "" || name == reportedStatus {
		for i := range t.NumField() {
			c.enter(v.Field(i), name)
		}
		return
	}
	for i, in := range c.names(t) {
		c.enter(v.Field(i), in)
	}
}

// names returns the names under which the fields of a named type are counted.
func (c *census) names(t reflect.Type) []string {
	names, known := c.named[t]
	if !known {
		for i := range t.NumField() {
			names = append(names, plainName(t)+"."+t.Field(i).Name)
		}
		if c.named == nil {
			c.named = map[reflect.Type][]string{}
		}
		c.named[t] = names
	}
	return names
}

// plainName returns a type's name without its type arguments.
func plainName(t reflect.Type) string {
	name, _, _ := strings.Cut(t.String(), "[")
	return name
}

// was reports whether a value was counted before. This stops cycles of pointers.
func (c *census) was(at uintptr, t reflect.Type) bool {
	v := visit{at, t}
	if c.seen[v] {
		return true
	}
	c.seen[v] = true
	return false
}

// holds reports whether values of a type can contain maps, slices or channels.
func holds(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Interface, reflect.Map, reflect.Slice, reflect.Chan:
		return true
	case reflect.Array:
		return holds(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			if holds(t.Field(i).Type) {
				return true
			}
		}
	}
	return false
}

// largest lists the fields with their counts, largest first.
func (c *census) largest() []string {
	names := make([]string, 0, len(c.counts))
	for n := range c.counts {
		names = append(names, n)
	}
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(c.counts[b], c.counts[a]), cmp.Compare(a, b))
	})
	return names
}
