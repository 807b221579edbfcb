package serve

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// Whoever does not write Go gets the whole records of a damaged directory, a registry's as a registry's and an agent's as an agent's.
func TestSalvage(t *testing.T) {
	top := t.TempDir()
	records, checkpoint := filepath.Join(top, "registry"), filepath.Join(top, "checkpoint")
	r, err := filestore.Open(records)
	require.NoError(t, err)
	for i, key := range []string{"a", "b", "c"} {
		_, err = r.Commit(t.Context(), registry.Revision(i), []registry.Op{{Key: key, Value: []byte("value")}})
		require.NoError(t, err)
	}
	require.NoError(t, r.Close())
	c, err := dirstore.Open(checkpoint)
	require.NoError(t, err)
	for _, key := range []string{"a", "b", "c"} {
		require.NoError(t, c.Save(t.Context(), []agent.Record{{Key: key, Value: []byte("value")}}))
	}
	require.NoError(t, c.Close())

	for _, dir := range []string{records, checkpoint} {
		log := filepath.Join(dir, "log")
		b, err := os.ReadFile(log)
		require.NoError(t, err)
		b[len(b)*2/3] ^= 1 // in the second record
		require.NoError(t, os.WriteFile(log, b, 0o600))
		var out, told bytes.Buffer
		require.Equal(t, cli.ExitOK, run([]string{"salvage", dir, dir + ".new"}, nil, &out, &told), told.String())
		require.Contains(t, out.String(), log+": commit 2 is lost\n")
		require.Contains(t, out.String(), dir+".new has all undamaged records\n")
	}
	var keys []string
	c, err = dirstore.Open(checkpoint + ".new")
	require.NoError(t, err)
	require.NoError(t, c.Load(t.Context(), func(key string, _ []byte) error { keys = append(keys, key); return nil }))
	require.NoError(t, c.Close())
	require.Equal(t, []string{"a", "c"}, keys)

	for status, args := range map[int][]string{cli.ExitUsage: {records}, cli.ExitFail: {top, filepath.Join(top, "other")}} {
		var told bytes.Buffer
		require.Equal(t, status, run(append([]string{"salvage"}, args...), nil, io.Discard, &told))
		require.Regexp(t, `^proffer salvage: (name the damaged directory|.*holds no registry).*\n$`, told.String())
	}
}
