package msg

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"
)

// Opaque is a compact JSON object that Proffer passes on without reading it; "" means none. It is a string so that structs with it
// are comparable.
type Opaque string

// ErrOpaque means that an Opaque is not a JSON object in compact form.
var ErrOpaque = errors.New("not a compact JSON object")

// NewOpaque makes an Opaque from a JSON object. null and empty text give "". The error wraps ErrOpaque.
func NewOpaque(text []byte) (Opaque, error) {
	text = bytes.TrimSpace(text)
	if len(text) == 0 || string(text) == "null" {
		return "", nil
	}
	var b bytes.Buffer
	if err := json.Compact(&b, text); err != nil {
		return "", fmt.Errorf("%w: %w", ErrOpaque, err)
	}
	o := Opaque(b.String())
	return o, o.Validate()
}

// Validate returns an error that wraps ErrOpaque if o is not a compact JSON object.
func (o Opaque) Validate() error {
	if o == "" {
		return nil
	}
	var b bytes.Buffer
	if o[0] != '{' || !utf8.ValidString(string(o)) || json.Compact(&b, []byte(o)) != nil || b.String() != string(o) {
		return fmt.Errorf("%w: %.80q; use NewOpaque", ErrOpaque, string(o))
	}
	return nil
}
