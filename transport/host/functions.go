package host

import (
	"fmt"
	"maps"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/resource"
)

// maxAttributes is the default of master.Bounds.Attributes. A master refuses an agent that has more.
const maxAttributes = 1024

// addAttributes returns an agent's own attributes, and one for each function. It adds none if ex can run any executor, or after an error.
func (ex Executors) addAttributes(own resource.Attributes) (resource.Attributes, error) {
	if ex[""] != nil {
		return own, nil
	}

	list := slices.DeleteFunc(slices.Collect(own.All()), func(a resource.Attribute) bool { // they may be a copy from another agent
		return a.Name == taskmeta.FunctionsAttribute || taskmeta.IsFunctionAttribute(a.Name)
	})
	add := func(name string) {
		list = append(list, resource.Attribute{Name: name, Kind: resource.KindText, Text: "yes"})
	}

	add(taskmeta.FunctionsAttribute)
	for _, key := range slices.Sorted(maps.Keys(ex)) {
		if ex[key] != nil {
			add(taskmeta.FunctionAttribute(key))
		}
	}

	if len(list) > maxAttributes {
		return own, fmt.Errorf("that needs %d attributes, and %d are allowed; register fewer functions", len(list), maxAttributes)
	}

	all, err := resource.NewAttributes(list...)
	if err != nil {
		return own, err
	}
	return all, nil
}
