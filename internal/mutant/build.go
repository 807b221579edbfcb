package mutant

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// Overlay returns a flag for the go command that puts the changed files in place of those below root. An empty file is left out.
func Overlay(t *testing.T, root string, changed map[string]string) string {
	t.Helper()
	flag, err := writeOverlay(t.TempDir(), root, changed)
	require.NoError(t, err)
	return flag
}

// writeOverlay writes files into dir, and returns a flag for the go command that puts them in place of those below root. An empty file
// is left out.
func writeOverlay(dir, root string, changed map[string]string) (flag string, err error) {
	root, err = filepath.Abs(root)
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name, content := range changed {
		instead := ""
		if content != "" {
			instead = filepath.Join(dir, strconv.Itoa(len(replace))+"-"+filepath.Base(name))
			if err := os.WriteFile(instead, []byte(content), 0o600); err != nil {
				return "", err
			}
		}
		replace[filepath.Join(root, name)] = instead
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return "-overlay=" + file, os.WriteFile(file, overlay, 0o600)
}

// MustFail builds a package with an overlay, and requires that the tests whose names begin with test find the fault. It returns their
// output. They try all their cases, however late it is (see package long): the fault may need a rare one.
func MustFail(t *testing.T, overlay, pkg, test string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-failfast", "-timeout=5m", overlay, "-run", "^"+test, pkg)
	cmd.Env = append(os.Environ(), "LONG_TESTS_UNTIL=")
	out, _ := cmd.CombinedOutput()
	require.Contains(t, string(out), "--- FAIL: "+test, "the fault was not found")
	return string(out)
}
