package cgroup

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Without root, systemd-run needs --user.
func TestHintFitsTheUser(t *testing.T) {
	host, top := newHost(t)
	isClosed(t, top+"/work.slice/agent.service")
	if os.Geteuid() == 0 {
		_, err := Open(host, "a", Options{})
		require.ErrorContains(t, err, "systemd-run --scope -p Delegate=yes")
		require.NoError(t, os.Chmod(filepath.Dir(host), 0o755))
		require.NoError(t, syscall.Seteuid(65534))
		defer func() { require.NoError(t, syscall.Seteuid(0)) }()
	}
	_, err := Open(host, "a", Options{})
	require.ErrorContains(t, err, "systemd-run --user --scope -p Delegate=yes")
}
