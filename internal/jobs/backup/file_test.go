//go:build unix

package backup

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

func TestBackupReportsAFailedSyncOfItsDirectory(t *testing.T) {
	dir := t.TempDir()

	defer func() { dirs.Fsync = (*os.File).Sync }()
	dirs.Fsync = func(file *os.File) error {
		if filepath.Clean(file.Name()) == dir {
			return syscall.EIO
		}
		return nil
	}

	require.ErrorIs(t, Backup{}.WriteFile(filepath.Join(dir, "backup")), syscall.EIO)
}
