//go:build unix

package process

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/reaper"
)

func TestUsersWithTheSameTMPDIR(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("it needs root")
	}
	t.Cleanup(reaper.EndIdle)
	scratch, err := os.MkdirTemp("/tmp", "scratch-") // TMPDIR may be closed to other users
	require.NoError(t, err)
	defer os.RemoveAll(scratch)
	require.NoError(t, os.Chmod(scratch, 0o777|os.ModeSticky))
	shared := scratch + "/tmp"
	tempOf := func(uid uint32) string {
		c := reaper.Command{Env: []string{"TMPDIR=" + shared}, Dir: scratch, User: &reaper.User{UID: uid, GID: uid}}
		ensureTemp(t.Context(), &c)
		dir := variable(c, "TMPDIR")
		require.True(t, dir == "" || succeedsAsUser(t.Context(), &c, `: >"$1/file"`, dir), dir)
		return dir
	}
	for range 2 {
		require.Equal(t, shared, tempOf(4711))
		require.Equal(t, shared+"-4712", tempOf(4712))
	}
	require.NoError(t, os.Symlink(scratch, shared+"-4713"))
	require.Empty(t, tempOf(4713), "the spare directory is another user's")
}
