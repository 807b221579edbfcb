package resource_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert/yaml" // yaml.v3, without a requirement of our own
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

// fromYAML reads a field of a program's configuration, and prints it.
func fromYAML[T fmt.Stringer](value string) (string, error) {
	var config struct{ Field T }
	err := yaml.Unmarshal([]byte("base: &base {cpus: 1, mem: 2}\nfield: "+value), &config)
	return config.Field.String(), err
}

func TestYAMLReadsLimitsAndQuantities(t *testing.T) {
	for _, c := range []struct{ value, limits, quantities string }{
		{"cpus:4;gpus:0", "cpus:4; gpus:0", "cpus:4"},
		{"{cpus: 4, gpus: 0}", "cpus:4; gpus:0", "cpus:4"},
		{"\r\n  gpus: 0 # none\r\n  cpus: '4'\r\n", "cpus:4; gpus:0", "cpus:4"},
		{"{cpus: 500m, mem: 4Gi}", "cpus:0.5; mem:4096", "cpus:0.5; mem:4096"},
		{"{<<: *base, cpus: 0}", "cpus:0; mem:2", "mem:2"},
		{"*base", "cpus:1; mem:2", "cpus:1; mem:2"},
		{"{}", "{}", "{}"},
		{`""`, "{}", "{}"},
		{"", "{}", "{}"},
	} {
		limits, err := fromYAML[resource.Limits](c.value)
		require.NoError(t, err, c.value)
		require.Equal(t, c.limits, limits, c.value)

		quantities, err := fromYAML[resource.Quantities](c.value)
		require.NoError(t, err, c.value)
		require.Equal(t, c.quantities, quantities, c.value)
	}
}

func TestYAMLReadsAMapAsJSONDoes(t *testing.T) {
	for _, text := range []string{
		`{"cpus": {"value": 1.5}, "gpus": {"value": 0}, "mem": 2e3}`, `{"a:1;b": 2, "c": "3"}`, `{"cpus": 4398046511103.999}`,
		`{"cpus": 0.0001}`, `{"cpus": -1}`, `{"cpus": 1e30}`, `{"cpus": true}`, `{"cpus": "1;mem:2"}`, `{"cpus": [4]}`,
		`{"cpus": {}}`, `{"cpus": {"max": 4}}`, `{"": 1}`, `{"cpus\u200b": 1}`,
	} {
		checkLikeJSON[resource.Limits](t, text)
		checkLikeJSON[resource.Quantities](t, text)
	}
}

func checkLikeJSON[T fmt.Stringer](t *testing.T, text string) {
	var want T
	refusal := json.Unmarshal([]byte(text), &want)

	got, err := fromYAML[T](text)
	require.Equal(t, refusal == nil, err == nil, "%s: JSON says %v, and YAML %v", text, refusal, err)
	require.Equal(t, want.String(), got, text)
}

func TestYAMLRefusesSlipsThatWouldLoseALimit(t *testing.T) {
	for text, says := range map[string]string{
		"{cpus:4}":                      `"cpus:4" has no amount`,
		"{mem: 1,024}":                  `"024" has no amount`,
		"cpus:\nmem: 1":                 `"cpus" has no amount`,
		"cpus:\n  value: 4\n  mem: 1\n": "line 2",
		"cpus: 4\ncpus: 8":              "line 2",
		"- cpus: 4":                     "{cpus: 4, mem: 1024}",
		"cpus(web): 4":                  "no roles",
		"mem: 4G":                       "4Gi",
	} {
		limits, err := resource.ParseLimits("disk:1")
		require.NoError(t, err)

		require.ErrorContains(t, yaml.Unmarshal([]byte(text), &limits), says)
		require.Equal(t, "disk:1", limits.String())
	}
}

func TestYAMLNamesTheTextFormThatWorks(t *testing.T) {
	quoted := regexp.MustCompile(`".*"`)

	for want, read := range map[string]func(string) (string, error){
		"mem:1024": fromYAML[resource.Resources],
		"west":     fromYAML[resource.Attributes],
		"9-9":      fromYAML[resource.Ranges],
		"{a, b}":   fromYAML[resource.Set],
	} {
		for _, wrong := range []string{"{cpus: 4}", "{a,b}", "[1-5]"} {
			_, err := read(wrong)
			require.ErrorIs(t, err, resource.ErrSyntax)
			require.ErrorContains(t, err, "line 2")

			got, err := read(quoted.FindString(err.Error()))
			require.NoError(t, err)
			require.Contains(t, got, want)
		}

		_, err := read("{}")
		require.NoError(t, err)
	}
}
