package resource

import "encoding/json"

// UnmarshalStored decodes JSON that MarshalJSON has written, in this release or an earlier one, into v. It checks predefined names, as
// [DecodeJSON] does. Use it for stored agents and for messages between parts of one system, and DecodeJSON for input from people and
// clients. If v is a type of another package, its own UnmarshalJSON is called.
//
// Compatibility: unlike UnmarshalJSON, it accepts names with invisible characters, because earlier releases stored them.
func UnmarshalStored(b []byte, v json.Unmarshaler) error {
	if own, ok := v.(interface{ unmarshal([]byte, options) error }); ok {
		return own.unmarshal(b, options{stored: true})
	}
	return v.UnmarshalJSON(b)
}
