package filestore_test

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// While a store commits and compacts, Read sees whole commits only, and every one that has returned.
func TestReadWhileTheStoreWrites(t *testing.T) {
	for _, opts := range [][]filestore.Option{{filestore.CompactAt(1)}, {filestore.CompactAt(1), filestore.Reserve(1 << 20)}} {
		dir := t.TempDir()
		s := open(t, dir, opts...)
		var returned atomic.Int64
		writing, end := context.WithCancelCause(t.Context())
		go func() {
			var err error
			for at, n := registry.Revision(0), 1; err == nil && n <= long.Or(t, 1000, 15); n++ {
				text := fmt.Sprint(n, strings.Repeat(" ", 3000))
				at, err = s.Commit(t.Context(), at, []registry.Op{put("a", text), put("z", text)})
				returned.Store(int64(n))
			}
			end(err)
		}()
		for writing.Err() == nil {
			before := returned.Load()
			data, err := filestore.Read(t.Context(), dir, opts...)
			require.NoError(t, err)
			require.Equal(t, data["a"], data["z"])
			n, _ := strconv.ParseInt(strings.TrimSpace(string(data["a"])), 10, 64) // 0 before the first commit
			require.GreaterOrEqual(t, n, before)
		}
		require.Equal(t, context.Canceled, context.Cause(writing))
	}
}

func TestReadChangesNothing(t *testing.T) {
	dir := t.TempDir()
	_, err := filestore.Read(t.Context(), dir)
	require.ErrorIs(t, err, fs.ErrNotExist)
	fill(t, dir, 5)
	log := filepath.Join(dir, "log")
	whole := read(t, log)

	write(t, log, whole[:len(whole)-1])
	_, err = filestore.Read(t.Context(), dir)
	require.NoError(t, err, "a commit is being written")
	require.Equal(t, whole[:len(whole)-1], read(t, log))

	whole[filestore.LogHead+10] ^= 1
	write(t, log, whole)
	_, err = filestore.Read(t.Context(), dir)
	require.ErrorIs(t, err, registry.ErrCorrupt)
}
