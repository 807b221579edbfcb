// Package system tells tests what their machine can do, and skips those that need more.
package system

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

// HasLinks reports whether this account may make symbolic links. A task needs one for each volume.
func HasLinks(t testing.TB) bool {
	return runtime.GOOS != "windows" || os.Symlink(".", filepath.Join(t.TempDir(), "link")) == nil
}

// NeedLinks skips the test unless [HasLinks].
func NeedLinks(t testing.TB) {
	t.Helper()
	if !HasLinks(t) {
		t.Skip("symbolic links need Developer Mode")
	}
}

// IgnoresCase reports whether the disk of temporary directories does not tell "a" from "A".
func IgnoresCase(t testing.TB) bool {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "a"), 0o700); err != nil {
		t.Fatal(err)
	}

	_, err := os.Stat(filepath.Join(dir, "A"))
	return err == nil
}
