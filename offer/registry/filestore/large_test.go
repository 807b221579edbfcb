package filestore_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// Large and small values replace each other, through compactions and restarts. The store has all of them, and only the small ones in memory.
func TestLargeValuesStayOnTheDisk(t *testing.T) {
	for _, reserve := range []int64{0, 1 << 20} {
		random, dir, want := rand.New(rand.NewPCG(long.Seed(t), 2)), t.TempDir(), map[string][]byte{}
		var at registry.Revision
		for range 8 {
			s, err := filestore.Open(dir, filestore.CompactAt(400<<10), filestore.Reserve(reserve))
			require.NoError(t, err)
			for range 6 {
				got := map[string][]byte{}
				_, err = s.Load(t.Context(), func(o registry.Op) error { got[o.Key] = o.Value; return nil })
				require.NoError(t, err)
				require.Len(t, got, len(want))
				for key := range want {
					require.True(t, bytes.Equal(want[key], got[key]), key)
				}
				require.Less(t, s.InMemory(), 8<<10)
				var ops []registry.Op
				for _, k := range random.Perm(8)[:3] {
					key, size := fmt.Sprint("key", k), []int{1, 200, 64 << 10, 100_000}[random.IntN(4)]
					if ops = append(ops, registry.Op{Key: key, Value: bytes.Repeat([]byte{byte(at), byte(k)}, size/2+1)}); random.IntN(5) == 0 {
						ops[len(ops)-1] = registry.Delete(key)
					}
				}
				at, err = s.Commit(t.Context(), at, ops)
				require.NoError(t, err)
				registry.Apply(want, ops)
			}
			require.NoError(t, s.Close())
		}
	}
}

func TestDamageOfALargeValueIsNoticed(t *testing.T) {
	dir := t.TempDir()
	s, err := filestore.Open(dir)
	require.NoError(t, err)
	defer s.Close()
	_, err = s.Commit(t.Context(), 0, []registry.Op{{Key: "a", Value: make([]byte, 100_000)}})
	require.NoError(t, err)
	log, err := os.OpenFile(filepath.Join(dir, "log"), os.O_WRONLY, 0)
	require.NoError(t, err)
	defer log.Close()
	_, err = log.WriteAt([]byte{1}, 5000)
	require.NoError(t, err)
	_, err = s.Load(t.Context(), func(registry.Op) error { return nil })
	require.ErrorIs(t, err, registry.ErrCorrupt)
}
