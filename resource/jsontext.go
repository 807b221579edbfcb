package resource

import (
	"bytes"
	"encoding"
)

// A setting is a value that JSON can hold in its own form, or as a string with its text form.
type setting interface {
	encoding.TextUnmarshaler
	unmarshal(b []byte, o options) error
}

// unmarshalSetting reads either form into v. encoding/json would call UnmarshalText for a string, but not if a type also has UnmarshalJSON.
func unmarshalSetting(b []byte, v setting, o options) error {
	if isString := bytes.HasPrefix(bytes.TrimSpace(b), []byte(`"`)); !isString {
		return v.unmarshal(b, o)
	}

	p := newScanner(string(b))
	text, err := p.ReadString()
	if err != nil {
		return err
	}
	if err := p.End(); err != nil {
		return err
	}
	return v.UnmarshalText([]byte(text))
}
