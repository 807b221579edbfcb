//go:build unix

package command

import (
	"bytes"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// A recording that the disk has no room for is a failure, also if that shows only when the tape is closed. Here a limit on the size of
// files stands for the full disk.
func TestDemoThatCannotBeRecorded(t *testing.T) {
	for _, blocks := range []string{"1", "40"} {
		dir := t.TempDir()
		c := exec.CommandContext(t.Context(), "sh", "-c", `trap '' XFSZ; ulimit -f `+blocks+`; exec "$0" demo --no-detect --record "$1"`, os.Args[0], dir)
		var told bytes.Buffer
		c.Env, c.Stderr = append(os.Environ(), asProffer+"=1", "TMPDIR="+t.TempDir()), &told
		err := c.Run()
		require.ErrorContains(t, err, "exit status 1", told.String())
		require.Regexp(t, `^proffer demo: --record: the recording of \S+ is incomplete: .*file too large\n$`, told.String())
	}
}
