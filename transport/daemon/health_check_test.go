//go:build unix

package daemon

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func shellCheck(t *testing.T, script string) *healthCheck {
	h, err := newHealthCheck([]string{"sh", "-c", script}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	return h
}

func TestHealthCheckSaysWhy(t *testing.T) {
	for script, want := range map[string]string{
		"echo fine":                             "",
		"exit 3":                                "it exited with status 3",
		"kill -9 $$":                            "it was ended by signal Killed",
		"echo; echo ' a b ' >&2; echo c; false": "a b",
		"printf last; false":                    "last",
		"yes | head -n 500000; false":           "y",
		"sleep 300 & echo child; false":         "child",
	} {
		require.Equal(t, want, shellCheck(t, script).run(t.Context()), script)
	}
	h := shellCheck(t, "trap '' TERM; sleep 300")
	h.timeout = 50 * time.Millisecond
	require.Equal(t, "it did not end within 50ms", h.run(t.Context()))
}

func TestHealthCheckRepeats(t *testing.T) {
	file := filepath.Join(t.TempDir(), "state")
	h := shellCheck(t, "! cat "+file)
	h.interval = 10 * time.Millisecond
	results := make(chan string, 1<<16)
	stop := h.start(func(why string) { results <- why })
	defer stop()
	await := func(want string) {
		require.Eventually(t, func() bool { return len(results) > 0 && <-results == want }, time.Minute, time.Millisecond)
	}
	require.NotEmpty(t, <-results, "an agent is sick until its first check has passed")
	await("")
	require.NoError(t, os.WriteFile(file, []byte("too hot"), 0o600))
	await("too hot")
	require.NoError(t, os.Remove(file))
	await("")
}
