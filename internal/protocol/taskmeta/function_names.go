package taskmeta

import (
	"cmp"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// FunctionName returns the function of a task with this executor, for people. It is "" for a task that runs a program. info is
// zero if the executor has ended.
func FunctionName(id msg.ExecutorID, info msg.ExecutorInfo) string {
	if info.Command != nil || info.Type == msg.ExecutorDefault {
		return ""
	}
	return cmp.Or(info.Name, string(id))
}

// FunctionIn returns the function that the name of an attribute stands for. For an unusual function it returns the hash.
func FunctionIn(attribute string) (function string, ok bool) {
	if !IsFunctionAttribute(attribute) {
		return "", false
	}
	return strings.TrimPrefix(attribute, functionPrefix), true
}

// SplitAttributes returns the functions that an agent announces, and its other attributes as text.
func SplitAttributes(all resource.Attributes) (functions []string, others string) {
	var texts []string
	for a := range all.All() {
		if name, isFunction := FunctionIn(a.Name); isFunction {
			functions = append(functions, name)
		} else if a.Name != FunctionsAttribute {
			texts = append(texts, a.String())
		}
	}
	return functions, strings.Join(texts, ";")
}
