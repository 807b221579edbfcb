//go:build unix

package command

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNamesWithoutASCIILetters(t *testing.T) {
	t.Parallel()

	local := startLocal(t)
	defer local.end(t, syscall.SIGTERM)
	s := submitter{t: t, flags: []string{"--master", local.master}}

	for _, name := range []string{"обучение", "訓練", "++"} {
		require.Equal(t, "hello", s.do("run --name "+name, "echo hello"))
	}

	s.do("submit --name обучение", "basename $(dirname $(dirname $PWD))")
	s.do("wait r1")
	require.Contains(t, s.do("ps --all"), "обучение")
	require.Regexp(t, `^r1\b`, s.do("logs r1"), "the task's id has only the run's id, as for an array with this name")

	script := filepath.Join(t.TempDir(), "обучение")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\necho hello\n"), 0o600))
	require.Equal(t, "hello", s.do("run --script "+script))
}
