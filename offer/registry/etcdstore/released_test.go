package etcdstore_test

import (
	"compress/gzip"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/etcdstore"
)

// docs/design.md §6: the keys that commit f9617c6 wrote to etcd are read whole, also a value in several parts.
func TestReleasedKeysOpen(t *testing.T) {
	f, err := os.Open("testdata/f9617c6.json.gz")
	require.NoError(t, err)
	defer f.Close()
	z, err := gzip.NewReader(f)
	require.NoError(t, err)
	var sample struct{ Etcd, Registry map[string][]byte }
	require.NoError(t, json.NewDecoder(z).Decode(&sample))
	require.NotEmpty(t, sample.Registry)

	c, here := client(t), prefix()
	for key, value := range sample.Etcd {
		_, err := c.Put(t.Context(), here+strings.TrimPrefix(key, "/released"), string(value))
		require.NoError(t, err)
	}
	s := etcdstore.New(c, here)
	defer s.Close()
	got := map[string][]byte{}
	at, err := s.Load(t.Context(), func(o registry.Op) error {
		got[o.Key] = append([]byte{}, o.Value...)
		return nil
	})
	require.NoError(t, err)
	require.Equal(t, sample.Registry, got)
	_, err = s.Commit(t.Context(), at, []registry.Op{{Key: "next", Value: []byte("{}")}})
	require.NoError(t, err)
}
