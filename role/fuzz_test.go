package role_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/role"
)

// docs/roles.md §1
func FuzzParse(f *testing.F) {
	for _, s := range []string{"*", "a/b", "a//b", "-a", "a\x01", "\xff", "...", ""} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		n, err := role.Parse(s)
		if err != nil {
			require.ErrorIs(t, err, role.ErrInvalid)
			return
		}
		require.Equal(t, s, string(n))
		for _, p := range n.Ancestors() {
			require.NoError(t, p.Validate())
		}
	})
}

// docs/roles.md §2
func FuzzWeightsJSON(f *testing.F) {
	for _, s := range []string{`[{"role":"a","weight":2}]`, `[]`, `null`, `[{"role":"a/b","weight":1e-320}]`, `[{"role":"a","weight":0}]`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var w role.Weights
		if json.Unmarshal(b, &w) != nil {
			require.Equal(t, 0, w.Len())
			return
		}
		out, err := json.Marshal(w)
		require.NoError(t, err)
		var back role.Weights
		require.NoError(t, json.Unmarshal(out, &back))
		require.True(t, w.Equal(back))
	})
}
