package filestore_test

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

func TestFullDiskLeavesNoTornRecord(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	before := read(t, filepath.Join(dir, "log"))

	for _, written := range []int{0, 1, 200} {
		disk := s.Intercept()
		disk.WriteErr = syscall.ENOSPC
		disk.Short = written

		_, err := s.Commit(t.Context(), 0, []registry.Op{put("a", strings.Repeat("x", 300))})
		require.ErrorIs(t, err, filestore.ErrFull)
		require.Equal(t, before, read(t, filepath.Join(dir, "log")))
	}

	_, err := s.Commit(t.Context(), 0, []registry.Op{put("a", "1")})
	require.NoError(t, err)
	require.NoError(t, s.Close())
	require.Equal(t, "1:a=1;", contents(t, open(t, dir)))
}

func TestFailedSyncOnAFullDiskBreaksTheStore(t *testing.T) {
	for _, writeErr := range []error{nil, syscall.ENOSPC} {
		s := open(t, t.TempDir())
		disk := s.Intercept()
		disk.WriteErr = writeErr
		disk.SyncErr = syscall.ENOSPC

		_, err := s.Commit(t.Context(), 0, nil)
		require.NotErrorIs(t, err, filestore.ErrFull)
		require.ErrorIs(t, registry.Load(t.Context(), s).Err, filestore.ErrBroken)
	}
}
