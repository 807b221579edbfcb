//go:build unix

package offline

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// What waits for standard input ends all the same, in one line and with status 1.
func TestInterruptedReaders(t *testing.T) {
	for _, name := range []string{"sim", "replay"} {
		ctx, cancel := context.WithCancel(t.Context())
		silent, w := io.Pipe()
		var out, told bytes.Buffer
		status := make(chan int)
		go func() { status <- runUntil(ctx, []string{name, "-"}, silent, &out, &told) }()
		cancel()
		require.Equal(t, cli.ExitFail, <-status, name)
		require.Empty(t, out.String(), name)
		require.Regexp(t, `^proffer `+name+`: -: .*interrupted\n$`, told.String())
		require.NoError(t, w.Close())
	}
}

// A simulation that is interrupted says where it was.
func TestSimInterrupted(t *testing.T) {
	file, err := filepath.Abs(filepath.Join("..", "..", "..", "offer", "scenario", "testdata", "seeds", "E4c-alone.json"))
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var out, told bytes.Buffer
	cancel()
	require.Equal(t, cli.ExitFail, runUntil(ctx, []string{"sim", file}, nil, &out, &told))
	require.Regexp(t, `^proffer sim: .*: interrupted before step 1 of \d+ of case E4c-alone\n$`, told.String())
}

// A demo that is interrupted, or that nobody reads, leaves no directory behind.
func TestDemoInterrupted(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var out, told bytes.Buffer
	require.Equal(t, cli.ExitFail, runUntil(ctx, []string{"demo", "--no-detect", "--events"}, nil, &out, &told))
	require.Regexp(t, `^proffer demo: interrupted after 500ms of the cluster's time\n$`, told.String())
	require.Contains(t, out.String(), "subscribes", "what was printed by then stands")
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)

	r, w, err := os.Pipe()
	require.NoError(t, err)
	require.NoError(t, r.Close())
	defer w.Close()
	told.Reset()
	require.Equal(t, cli.ExitOK, run([]string{"demo", "--no-detect"}, strings.NewReader(""), w, &told))
	require.Empty(t, told.String(), "who reads no further has read enough")
	left, err = os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}
