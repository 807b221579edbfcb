package wire

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

// Config files may hold resources as a text, such as "cpus:4". The API has only the forms of Mesos.
func TestRefusesTheTextFormOfResources(t *testing.T) {
	call := func(text string) error { _, err := DecodeCall(JSON, []byte(text)); return err }
	operatorCall := func(text string) error { _, err := DecodeOperatorCall(JSON, []byte(text)); return err }
	field := func(name, value string, read func(*Object)) error {
		return Decode([]byte(`{"`+name+`":`+value+`}`), read)
	}

	for name, c := range map[string]struct {
		read       func(value string) error
		form, text string
	}{
		"limits": {func(value string) error {
			return operatorCall(`{"type":"UPDATE_QUOTA","update_quota":{"quota_configs":[{"role":"a","limits":` + value + `}]}}`)
		}, `{"cpus":{"value":4}}`, `"cpus:4"`},
		"plain numbers": {func(value string) error {
			return operatorCall(`{"type":"UPDATE_QUOTA","update_quota":{"quota_configs":[{"role":"a","guarantees":` + value + `}]}}`)
		}, `{"cpus":{"value":4}}`, `{"cpus":4}`},
		"constraints": {func(value string) error {
			return call(`{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"u","name":"n"},` +
				`"offer_constraints":{"role_constraints":{"a":{"groups":[{"at_least":` + value + `}]}}}}}`)
		}, `{"cpus":4}`, `"cpus:4"`},
		"attributes": {func(value string) error {
			return field("attributes", value, func(o *Object) { attributes(o, "attributes", new(resource.Attributes)) })
		}, `[{"name":"rack","type":"TEXT","text":{"value":"r1"}}]`, `"rack:r1"`},
		"resources": {func(value string) error {
			return field("resources", value, func(o *Object) { Resources(o, "resources", new(resource.Resources)) })
		}, `[{"name":"cpus","type":"SCALAR","scalar":{"value":4}}]`, `"cpus:4"`},
	} {
		t.Run(name, func(t *testing.T) {
			require.NoError(t, c.read(c.form))
			require.ErrorIs(t, c.read(c.text), ErrMalformed)
		})
	}
}
