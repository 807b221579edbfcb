// Package private lets an external test reach unexported fields, mostly to corrupt them and see that Check notices.
//
// A test file inside the package is simpler, and the compiler checks its names. But it makes go test compile that package again, and
// also every package between it and its tests. Use this package only where that is much code, as for the allocator.
package private

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// Value returns a settable part of what root points to. The path has names of fields and indexes of slices, as in "agents.list.0.free".
// It panics if there is no such part.
func Value(root any, path string) reflect.Value {
	v := reflect.ValueOf(root)
	for step := range strings.SplitSeq(path, ".") {
		outer := reflect.Indirect(v)
		if i, err := strconv.Atoi(step); err == nil {
			v = outer.Index(i)
			continue
		}

		v = outer.FieldByName(step)
		if !v.IsValid() {
			panic(fmt.Sprintf("private: %s has no field %s; if it was renamed, change the path %q", outer.Type(), step, path))
		}
	}
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}

// Field returns a pointer to the part at path, which must have the type T.
func Field[T any](root any, path string) *T {
	return Value(root, path).Addr().Interface().(*T)
}

// Set converts value to the type of the part at path, and assigns it.
func Set(root any, path string, value any) {
	part := Value(root, path)
	part.Set(reflect.ValueOf(value).Convert(part.Type()))
}
