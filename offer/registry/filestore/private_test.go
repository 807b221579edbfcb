//go:build unix

package filestore_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// Other users can read nothing of a store, even if an older release left it open. A directory with other files keeps its mode.
func TestStoreIsPrivate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "registry")
	modes := func() map[string]os.FileMode {
		s, err := filestore.Open(dir, filestore.CompactAt(1))
		require.NoError(t, err)
		if at, _ := s.Load(t.Context(), func(registry.Op) error { return nil }); at == 0 {
			_, err = s.Commit(t.Context(), 0, []registry.Op{{Key: "key", Value: []byte("secret")}})
			require.NoError(t, err)
		}
		require.NoError(t, s.Close())
		all := map[string]os.FileMode{}
		require.NoError(t, filepath.Walk(dir, func(at string, info os.FileInfo, _ error) error {
			all[info.Name()] = info.Mode().Perm()
			return os.Chmod(at, info.Mode()|info.Mode()>>3&0o050|info.Mode()>>6&0o005) // as older releases had it
		}))
		return all
	}
	want := map[string]os.FileMode{"registry": 0o700, "lock": 0o600, "log": 0o600, "snapshot": 0o600}
	require.Equal(t, want, modes())
	require.Equal(t, want, modes())
	require.NoError(t, os.Mkdir(filepath.Join(dir, "agent"), 0o700))
	want["registry"], want["agent"] = 0o755, 0o700
	require.Equal(t, want, modes())
}
