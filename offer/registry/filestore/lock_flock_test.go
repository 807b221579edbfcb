//go:build darwin || dragonfly || freebsd || linux || netbsd || openbsd

package filestore

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Between its fork and its exec, a child process has a copy of each descriptor.
func TestCloseFreesALockThatAChildShares(t *testing.T) {
	dir := t.TempDir()
	first, err := Open(dir)
	require.NoError(t, err)

	descriptor := first.lock.(interface{ Fd() uintptr }).Fd()
	copied, err := syscall.Dup(int(descriptor))
	require.NoError(t, err)
	defer syscall.Close(copied)

	require.NoError(t, first.Close())
	second, err := Open(dir)
	require.NoError(t, err)
	defer second.Close()

	// Neither a repeated Close nor a refused Open unlocks the second store.
	require.NoError(t, first.Close())
	for range 2 {
		_, err = Open(dir)
		require.ErrorIs(t, err, ErrLocked)
	}
}
