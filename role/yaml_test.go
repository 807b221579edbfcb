package role_test

import (
	"testing"

	"github.com/stretchr/testify/assert/yaml"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/role"
)

// docs/resources.md §9
func TestYAMLReadsWeights(t *testing.T) {
	for text, want := range map[string]string{
		"{web: 3, a/b: 0.5, db: 1}":  "{a/b: 0.5; web: 3}",
		"- role: web\r\n  weight: 3": "{web: 3}",
		"{007: 2}":                   "{007: 2}",
		"{}":                         "{}",
		"[]":                         "{}",
	} {
		var w role.Weights
		require.NoError(t, yaml.Unmarshal([]byte(text), &w), text)
		require.Equal(t, want, w.String())
	}
}

func TestYAMLRejectsSlipsThatWouldLoseAWeight(t *testing.T) {
	for text, says := range map[string]string{
		"{web:3}":                  `none given for role "web:3"`,
		"{web: 1,5}":               `none given for role "5"`,
		"{web: 0}":                 "above 0",
		"{web: many}":              "line 1",
		"web: 2\nweb: 3":           "line 2",
		"web=3":                    "{eng: 2}",
		"- web: 3":                 `has the fields ["web"]`,
		"[{role: web, wieght: 3}]": "wieght",
		"{web\u00a0: 3}":           "no-break space",
	} {
		w, err := role.Weights{}.Update([]role.Weight{{Role: "old", Weight: 2}})
		require.NoError(t, err)

		require.ErrorContains(t, yaml.Unmarshal([]byte(text), &w), says)
		require.Equal(t, "{old: 2}", w.String())
	}
}
