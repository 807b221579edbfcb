//go:build unix

package dirs

import (
	"io/fs"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Some file systems cannot sync a directory. This error is ignored, because nothing is lost. Other errors count.
func TestFileSystemsThatCannotSyncDirectories(t *testing.T) {
	for err, want := range map[error]bool{syscall.EINVAL: true, syscall.ENOTSUP: true, syscall.EIO: false, syscall.ENOSPC: false, nil: false} {
		require.Equal(t, want, isUnsupported(err), "%v", err)
	}

	require.NoError(t, Sync(t.TempDir()))
	require.ErrorIs(t, Sync(filepath.Join(t.TempDir(), "missing")), fs.ErrNotExist)
}
