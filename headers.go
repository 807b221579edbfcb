package proffer

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/resource"
)

// Each header is a label of the task, so these stay within a master's default Bounds.Labels and Bounds.LabelBytes.
const (
	maxHeaders     = 32
	maxHeaderBytes = 4000
)

type headersKey struct{}

// WithHeaders returns a context with headers. [Func.Do] sends them to the function, which finds them in [Call.Headers]. Headers are
// for facts beside the input, such as a trace context or a request's id. WithHeaders copies them, and adds them to the earlier headers
// of ctx; for the same name the new value wins. A value may be empty. A function's own calls do not inherit its headers.
//
// Do at once refuses more than 32 headers, more than 4,000 bytes of names and values together, and text that is not UTF-8.
//
// Headers may hold secrets: they show on no page, in no log, and in no answer of a master's or an agent's API. But a master or an agent
// of a release without WithHeaders shows them as labels of the task. And [Agent.Dir] and tapes store them unencrypted, like the input.
func WithHeaders(ctx context.Context, headers map[string]string) context.Context {
	all := map[string]string{}
	maps.Copy(all, headersOf(ctx))
	maps.Copy(all, headers)
	return context.WithValue(ctx, headersKey{}, all)
}

func headersOf(ctx context.Context) map[string]string {
	headers, _ := ctx.Value(headersKey{}).(map[string]string)
	return headers
}

// appendHeaders appends a label for each header. Its errors quote no value, because callers log them.
func appendHeaders(labels []resource.Label, headers map[string]string) ([]resource.Label, error) {
	if len(headers) == 0 {
		return labels, nil
	}
	if len(headers) > maxHeaders {
		return nil, fmt.Errorf("there are %d, and %d are allowed; put the others into the input", len(headers), maxHeaders)
	}

	size := 0
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		value := headers[name]
		if !utf8.ValidString(name) || !utf8.ValidString(value) {
			return nil, fmt.Errorf("the name or the value of %.80q is not UTF-8; encode it, for example as base64", name)
		}

		size += len(name) + len(value)
		labels = append(labels, taskmeta.Header(name, value))
	}

	if size > maxHeaderBytes {
		return nil, fmt.Errorf("they have %d bytes, and %d are allowed; put large values into the input", size, maxHeaderBytes)
	}
	return labels, nil
}
