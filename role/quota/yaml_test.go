package quota_test

import (
	"testing"

	"github.com/stretchr/testify/assert/yaml"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/role/quota"
)

// docs/resources.md §9
func TestYAMLReadsATreeOrLeavesItUnchanged(t *testing.T) {
	const want = "web: guarantees cpus:1, limits gpus:0; mem:2048"
	var tree quota.Tree
	require.NoError(t, yaml.Unmarshal([]byte("- role: web\n  guarantees: cpus:1\n  limits: {mem: 2Gi, gpus: 0}"), &tree))
	require.Equal(t, want, tree.String())

	for text, says := range map[string]string{
		"web: {limits: {cpus: 4}}":               "write a list",
		"[{role: web, limit: {cpus: 4}}]":        `unknown field "limit"`,
		"- role: web\n  limits:\n  cpus: 4":      `unknown field "cpus"`,
		"[{role: web, limits: {cpus:4}}]":        "has no amount",
		"[{limits: {cpus: 4}}]":                  "empty",
		"[{role: web\u00a0, limits: {cpus: 4}}]": "no-break space",
		"[{role: web}, {role: web}]":             "two quotas",
		"[{role: a/b, guarantees: {cpus: 4}}]":   "above the parent's",
	} {
		require.ErrorContains(t, yaml.Unmarshal([]byte(text), &tree), says)
		require.Equal(t, want, tree.String())
	}
}
