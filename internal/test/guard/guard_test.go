// Package guard_test holds the project to its own rules: who may import what, what pure packages may not do, that links
// lead somewhere, and that the manual's programs run. It does not judge prose.
package guard_test

import (
	"go/build"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// projectRoot is the directory in which each test runs. The cache of go test would not notice a change of directory in TestMain, and
// so it would not notice changed files.
const projectRoot = "../../.."

func TestMain(m *testing.M) {
	if build.Default.GOROOT == "" { // a test built with -trimpath does not know where the standard library is
		if out, err := exec.Command("go", "env", "GOROOT").Output(); err == nil {
			build.Default.GOROOT = strings.TrimSpace(string(out))
		}
	}
	os.Exit(m.Run())
}
