//go:build unix

package attach

import (
	"os"
	"sync"
	"testing"

	"github.com/creack/pty"
	"github.com/stretchr/testify/require"
	"golang.org/x/term"
)

func newTerminal(t *testing.T) *os.File {
	control, tty, err := pty.Open()
	require.NoError(t, err)
	t.Cleanup(func() { control.Close(); tty.Close() })

	// macOS adds the flag PENDIN when a terminal leaves raw mode. So do that once, before a test compares modes.
	cooked, err := term.MakeRaw(int(tty.Fd()))
	require.NoError(t, err)
	require.NoError(t, term.Restore(int(tty.Fd()), cooked))
	return tty
}

func modesOf(t *testing.T, tty *os.File) *term.State {
	modes, err := term.GetState(int(tty.Fd()))
	require.NoError(t, err)
	return modes
}

func TestRawModeDoesNotBeginAfterItsEnd(t *testing.T) {
	tty := newTerminal(t)
	cooked := modesOf(t, tty)

	var raw rawMode
	raw.end()

	require.Error(t, raw.begin(tty))
	require.Equal(t, cooked, modesOf(t, tty))
}

func TestRawModeEndsWhileItBegins(t *testing.T) {
	tty := newTerminal(t)
	cooked := modesOf(t, tty)

	for range 1000 {
		var raw rawMode
		var running sync.WaitGroup
		running.Go(func() { _ = raw.begin(tty) }) // it fails if the end comes first
		running.Go(raw.end)
		running.Wait()

		require.Equal(t, cooked, modesOf(t, tty))
		require.False(t, raw.isActive())
	}
}
