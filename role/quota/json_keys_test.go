package quota_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/role/quota"
)

// An ignored key would remove the role's quota.
func TestMisspeltKeyGetsASuggestion(t *testing.T) {
	for key, advice := range map[string]string{
		"limts":      `did you mean "limits"?`,
		"LIMIST":     `did you mean "limits"?`,
		"limits ":    `did you mean "limits"?`,
		"guarentees": `did you mean "guarantees"?`,
		"garantie":   `did you mean "guarantees"?`,
		"cpus":       `put it inside "guarantees" or "limits"`,
		"mem":        `put it inside "guarantees" or "limits"`,
	} {
		item := fmt.Sprintf(`{"role":"eng",%q:"cpus:4"}`, key)
		list := []byte("[" + item + "]")

		_, updateErr := parseList(list)
		for _, err := range []error{updateErr, json.Unmarshal([]byte(item), new(quota.Config)), json.Unmarshal(list, new(quota.Tree))} {
			require.ErrorIs(t, err, quota.ErrMalformed, key)
			require.ErrorContains(t, err, fmt.Sprintf("unknown field %q (%s)", key, advice))
		}
	}
}

func TestOtherKeysAreIgnored(t *testing.T) {
	const item = `{"role":"eng","comment":"ask ops","units":"cores","owner":{"limts":7},"Limits":{"cpus":4}}`

	var got quota.Config
	require.NoError(t, json.Unmarshal([]byte(item), &got))

	want, err := quota.Parse("eng", "", "cpus:4")
	require.NoError(t, err)
	require.True(t, want.Equal(got), got)
}

// JSON has no comments, so people write them as keys.
func TestSimilarKeyBesideTheRightOneIsAComment(t *testing.T) {
	for fields, want := range map[string][2]string{
		`"_limits":"raised in March","limits":"cpus:4"`:  {"", "cpus:4"},
		`"Limits":"cpus:4","//limits":"","limited":true`: {"", "cpus:4"},
		`"guarantor":"ops","guarantees":"cpus:1"`:        {"cpus:1", ""},
		`"_limits":"lifted in May","limits":{}`:          {"", ""},
	} {
		got, err := parseList([]byte(`[{"role":"eng",` + fields + `}]`))
		require.NoError(t, err, fields)

		config, err := quota.Parse("eng", want[0], want[1])
		require.NoError(t, err)
		require.True(t, config.Equal(got[0]), fields)
	}

	for _, fields := range []string{`"guarantees":"cpus:1","limts":"cpus:4"`, `"limits":"cpus:4","limit":"mem:64"`} {
		_, err := parseList([]byte(`[{"role":"eng",` + fields + `}]`))
		require.ErrorContains(t, err, `did you mean "limits"?`, fields)
	}
}
