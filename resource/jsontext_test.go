package resource_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

func checkTextLikeYAML[T fmt.Stringer](t *testing.T, text string) {
	quoted, err := json.Marshal(text)
	require.NoError(t, err)
	want, refusal := fromYAML[T](string(quoted))

	var config struct{ Field T }
	err = json.Unmarshal(fmt.Appendf(nil, `{"Field": %s}`, quoted), &config)
	require.Equal(t, refusal, err, "%T from %s", config.Field, quoted)
	require.Equal(t, want, config.Field.String(), "%T from %s", config.Field, quoted)
}

// docs/resources.md §9
func TestJSONReadsATextAsYAMLDoes(t *testing.T) {
	for _, text := range []string{
		"cpus:4", " cpus:500m; mem:8Gi; gpus:0 ", "cpus(web):1", "ports:[1-5]", "rack:r1", "[1-5]", "{a,b}", "",
		"gpus:0.5", "cpus:0.0001", "cpus:1;cpus:2", "cpus:-1", "mem:4G", "cpus:4,mem:1", "cpus\u200b:1", "4",
	} {
		checkTextLikeYAML[resource.Resources](t, text)
		checkTextLikeYAML[resource.Quantities](t, text)
		checkTextLikeYAML[resource.Limits](t, text)
		checkTextLikeYAML[resource.Attributes](t, text)
		checkTextLikeYAML[resource.Ranges](t, text)
		checkTextLikeYAML[resource.Set](t, text)
	}
}

func TestOnlySettingsMayBeATextInJSON(t *testing.T) {
	text := []byte(` "cpus:4" `)
	_, err := resource.DecodeJSON(text)
	require.ErrorIs(t, err, resource.ErrSyntax)

	for _, v := range []json.Unmarshaler{new(resource.Resources), new(resource.Quantities), new(resource.Limits), new(resource.Attributes)} {
		require.ErrorIs(t, resource.UnmarshalStored(text, v), resource.ErrSyntax)
		require.NoError(t, v.UnmarshalJSON(text))

		require.ErrorIs(t, v.UnmarshalJSON([]byte(`"cpus:5" x`)), resource.ErrSyntax)
		require.ErrorIs(t, v.UnmarshalJSON([]byte(`"cpus:5`)), resource.ErrSyntax)
		require.Regexp(t, "^cpus.4$", v)
	}
}
