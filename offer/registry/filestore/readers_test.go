package filestore_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// Windows replaces no file that a backup or a virus scanner has open.
func TestReaderOnlyPostponesCompaction(t *testing.T) {
	for _, name := range []string{"log", "snapshot"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, dir, filestore.CompactAt(1))

			var at registry.Revision
			want := map[string][]byte{}
			commit := func(key string, size, times int) {
				for range times {
					op := put(key, fmt.Sprint(at, strings.Repeat(" ", size)))
					next, err := s.Commit(t.Context(), at, []registry.Op{op})
					require.NoError(t, err)
					at, want[key] = next, op.Value
				}

				got, err := filestore.Read(t.Context(), dir)
				require.NoError(t, err)
				require.Equal(t, want, got)
			}
			commit("small", 10, 1)

			reader, err := os.Open(filepath.Join(dir, name))
			require.NoError(t, err)
			defer reader.Close()
			guard := filestore.GuardLikeWindows(t, name)

			commit("large", 70_000, 2) // the store reads this value back from its files
			refusals := guard.Refusals
			require.Positive(t, refusals)

			commit("small", 10, 5)
			require.Equal(t, refusals, guard.Refusals, "each commit writes a snapshot")
			require.NoFileExists(t, filepath.Join(dir, name+".part"))

			require.NoError(t, reader.Close())
			guard.Name = ""
			commit("other", 70_000, 1)
			require.Less(t, len(read(t, filepath.Join(dir, "log"))), 1000)
		})
	}
}
