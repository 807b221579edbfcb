//go:build linux

// These tests use the proffer command with real programs of other projects. bash .ci/run tools runs them; a plain go test skips them.
// Each test names the packages that it needs, and installs those that are missing. Only TestCompetingMPIRings installs nothing:
// it is one of the long tests.
package tooltest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// toolsVariable names a directory for the programs from conda-forge, which every user can read. It turns these tests on.
const toolsVariable = "PROFFER_TEST_TOOLS"

// toolsDir returns that directory, or skips the test.
func toolsDir(t *testing.T) string {
	t.Helper()
	dir := os.Getenv(toolsVariable)
	if dir == "" {
		t.Skip("bash .ci/run tools runs this test, which installs programs")
	}
	return dir
}

// debian installs packages of Debian.
func debian(t *testing.T, packages ...string) {
	t.Helper()
	toolsDir(t)
	states, _ := exec.Command("dpkg-query", append([]string{"-W", "-f", "${db:Status-Status},"}, packages...)...).Output()
	if string(states) != strings.Repeat("installed,", len(packages)) {
		prepare(t, "apt-get", "update", "-q")
		prepare(t, "apt-get", append([]string{"install", "-y", "-q", "--no-install-recommends", "-o", "DPkg::Lock::Timeout=600"}, packages...)...)
	}
}

// conda installs packages of conda-forge in the environment with this name, and returns the directory of their programs.
func conda(t *testing.T, name string, packages ...string) (bin string) {
	t.Helper()
	dir := filepath.Join(toolsDir(t), name)
	done, list := dir+".installed", strings.Join(packages, " ")
	if had, _ := os.ReadFile(done); string(had) != list {
		require.NoError(t, os.RemoveAll(dir))
		prepare(t, "micromamba", append([]string{"create", "-y", "-q", "-p", dir, "--override-channels", "-c", "conda-forge"}, packages...)...)
		require.NoError(t, os.WriteFile(done, []byte(list), 0o644))
	}
	return filepath.Join(dir, "bin")
}

// prepare runs a program that installs or builds something.
func prepare(t *testing.T, program string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, program, args...).CombinedOutput()
	require.NoError(t, err, "%s %s\n%s", program, args, out)
}
