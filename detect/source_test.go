package detect

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

func fileURL(path string) string {
	path = filepath.ToSlash(path)
	return "file:///" + strings.TrimPrefix(path, "/")
}

// docs/resources.md §1: inline text and JSON are returned unchanged. file:///path gives the content of the file.
func TestReadSource(t *testing.T) {
	for _, text := range []string{"", "cpus:1", ` [{"name":"file:///etc"}]`, "file:1", "file:/etc/hosts"} {
		got, err := ReadSource(text)
		require.NoError(t, err)
		require.Equal(t, text, got)
	}
	name := filepath.Join(t.TempDir(), "100% ours")
	require.NoError(t, os.WriteFile(name, []byte("cpus:1\n"), 0o600))
	got, err := ReadSource(" " + fileURL(name) + "\n")
	require.NoError(t, err)
	require.Equal(t, "cpus:1\n", got)
}

// docs/resources.md §1: the path of a file must be absolute, and the file must be readable.
func TestReadSourceErrors(t *testing.T) {
	for _, text := range []string{"file://", "file://etc/hosts"} {
		_, err := ReadSource(text)
		require.ErrorIs(t, err, resource.ErrSyntax, text)
	}
	dir := t.TempDir()
	_, err := ReadSource(fileURL(filepath.Join(dir, "none")))
	require.ErrorIs(t, err, fs.ErrNotExist)
	_, err = ReadSource(fileURL(dir))
	require.ErrorContains(t, err, "detect: reading the source", "a directory")
}

// docs/resources.md §1: there is a limit on the size of a file.
func TestReadSourceIsBounded(t *testing.T) {
	name := filepath.Join(t.TempDir(), "large")
	require.NoError(t, os.WriteFile(name, bytes.Repeat([]byte("a"), MaxSourceBytes), 0o600))
	got, err := ReadSource(fileURL(name))
	require.NoError(t, err)
	require.Len(t, got, MaxSourceBytes)

	require.NoError(t, os.Truncate(name, MaxSourceBytes+1))
	_, err = ReadSource(fileURL(name))
	require.ErrorIs(t, err, ErrTooLarge)
}
