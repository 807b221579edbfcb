package backup

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWrongOwnerIsNamed(t *testing.T) {
	const master = 54321
	check := func(dir string) error {
		require.NoError(t, syscall.Seteuid(master))
		defer func() { require.NoError(t, syscall.Seteuid(0)) }()
		return CheckOwner(dir)
	}
	dir, err := os.MkdirTemp("/tmp", "owner-") // TMPDIR may be closed to other users
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	if os.Geteuid() != 0 || os.Chown(dir, master, -1) != nil {
		t.Skip("only root can act as two users")
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, "lost+found"), 0o700))
	require.NoError(t, check(dir))
	require.NoError(t, Backup{}.RestoreDir(t.Context(), dir))
	require.ErrorContains(t, check(dir), "wrong owner: it belongs to root")
	require.NoError(t, os.Chown(dir, 0, -1))
	require.ErrorContains(t, check(dir), "chown -R 54321 "+dir)
}
