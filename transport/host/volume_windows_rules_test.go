package host

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/system"
)

func openTempRoot(t *testing.T) *os.Root {
	box, err := os.OpenRoot(t.TempDir())
	require.NoError(t, err)

	t.Cleanup(func() { box.Close() })
	return box
}

func TestRefusedLinkNamesDeveloperMode(t *testing.T) {
	refuse := func(string, string) error { return &os.LinkError{Op: "symlink", Err: errNoPrivilege} }
	require.ErrorContains(t, linkOnWindows(openTempRoot(t), "data", t.TempDir(), refuse), "Developer Mode")

	if !system.HasLinks(t) {
		require.ErrorContains(t, link(filepath.Join(t.TempDir(), "data"), t.TempDir(), false), "Developer Mode")
	}
}

func TestLinkOnWindowsStaysInItsSandbox(t *testing.T) {
	system.NeedLinks(t)

	box, volume := openTempRoot(t), t.TempDir()
	require.NoError(t, linkOnWindows(box, "data", volume, os.Symlink))
	require.NoError(t, os.WriteFile(filepath.Join(box.Name(), "data", "rows"), nil, 0o600))
	require.FileExists(t, filepath.Join(volume, "rows"))

	for _, name := range []string{"data/inner", "../out", ".. ", "data.", "data:stream", "nul"} {
		require.ErrorIs(t, linkOnWindows(box, filepath.FromSlash(name), volume, os.Symlink), ErrVolume, name)
	}
}

func TestNamelessVolumes(t *testing.T) {
	for dir, want := range map[string]bool{"roles/db/...": true, "roles/db/.. ": true, "roles/.../db": true, "roles/db/.data.": false} {
		require.Equal(t, want, isNameless(filepath.FromSlash(dir)), dir)
	}
}
