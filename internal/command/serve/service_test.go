package serve

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/transport/daemon"
)

// runChattyDaemon runs a daemon that writes to both streams, and then fails.
func runChattyDaemon(stdout, stderr io.Writer, args ...string) (status int) {
	flags := func(f *cli.Flags) (check, run cli.Action) {
		server := serverFlags(f, new(daemon.Server), "127.0.0.1:0", "")

		return server.check, func(c *cli.Call) error {
			defer server.begin(c, false).end()

			server.Log.Info("started")
			printStatus(c, daemon.Status{URL: "here"})
			return errors.New("last words")
		}
	}

	call := cli.Call{Args: append([]string{"chatty"}, args...), Stdout: stdout, Stderr: stderr}
	return cli.Run([]cli.Command{{Name: "chatty", Flags: flags}}, call)
}

func TestDaemonEndsWithABlockedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, stdout := io.Pipe()
		defer stdout.Close()
		_, stderr := io.Pipe()
		defer stderr.Close()

		require.Equal(t, cli.ExitFail, runChattyDaemon(stdout, stderr))
	})
}

func TestLastLinesOutlastAPauseOfTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, stderr := io.Pipe()
		go func() {
			runChattyDaemon(io.Discard, stderr)
			stderr.Close()
		}()

		time.Sleep(4 * time.Second)
		text, err := io.ReadAll(reader)
		require.NoError(t, err)
		require.Regexp(t, "(?s)started.*last words", string(text))
	})
}

func TestErrorOfAFlagOutlastsAPauseOfTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, stderr := io.Pipe()
		go func() {
			runChattyDaemon(io.Discard, stderr, "--listen=")
			stderr.Close()
		}()

		time.Sleep(4 * time.Second)
		text, err := io.ReadAll(reader)
		require.NoError(t, err)
		require.Contains(t, string(text), "--listen is empty")
	})
}
