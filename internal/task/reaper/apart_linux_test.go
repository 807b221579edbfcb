package reaper_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/task/reaper/testdata/early"
)

// printed runs a command, and returns its output.
func printed(t *testing.T, c reaper.Command) string {
	t.Helper()
	out, err := os.Create(filepath.Join(t.TempDir(), "out"))
	require.NoError(t, err)
	defer out.Close()
	p, err := reaper.Start(c, out, out)
	require.NoError(t, err)
	p.Wait()
	text, err := os.ReadFile(out.Name())
	require.NoError(t, err)
	return string(text)
}

func TestCommandHasOnlyTheStandardFiles(t *testing.T) {
	fd, err := syscall.Dup(0) // without close-on-exec, like a file that this program has inherited
	require.NoError(t, err)
	defer syscall.Close(fd)
	reaper.EndIdle()
	require.Equal(t, "0\n1\n2\n", printed(t, shell(t.TempDir(), "ls /proc/$$/fd; :")))
}

func TestPathIsSearchedAsTheUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	private := t.TempDir()
	require.NoError(t, os.Chmod(private, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(private, "echo"), []byte("#!/bin/sh\necho private"), 0o755))
	c := reaper.Command{Program: "echo", Args: []string{"echo", "public"}, Env: []string{"PATH=" + private + ":/usr/bin:/bin"}, Dir: "/"}
	require.Equal(t, "private\n", printed(t, c))
	c.User = &reaper.User{UID: 65534, GID: 65534}
	require.Equal(t, "public\n", printed(t, c))
	c.User, c.Env, c.Dir, c.DirFirst = nil, nil, private, true
	require.Equal(t, "private\n", printed(t, c))
}

// Such a process has the state of a zombie, but it runs.
func TestProcessWithoutItsMainThreadIsEnded(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	line := fmt.Sprintf(`%s=1 setsid %q & until grep -q '^State:.Z' /proc/$!/status; do sleep 0.01; done; echo $!`, early.EndMainThread, self)
	pid, err := strconv.Atoi(strings.TrimSpace(printed(t, shell(t.TempDir(), line))))
	require.NoError(t, err)
	require.ErrorIs(t, syscall.Kill(pid, 0), syscall.ESRCH)
}

// The init functions of a parent process run in the directory in which this program has started. Their complaints are reported.
func TestInitOfTheParent(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv(early.ReadFile, "reaper.go")
	reaper.EndIdle()
	require.Equal(t, "ran\n", printed(t, shell("/", "echo ran")))
	t.Setenv(early.ReadFile, "app.conf")
	reaper.EndIdle()
	_, err := reaper.Start(shell("/", "true"), nil, nil)
	require.ErrorContains(t, err, "open app.conf: no such file")
	require.NotErrorIs(t, err, reaper.ErrMayHaveRun)
}

// At its limit a command with a grace period gets one SIGTERM, even if its watcher sends another, and then SIGKILL.
func TestLimitWithGrace(t *testing.T) {
	dir := t.TempDir()
	l := lasting(dir)
	l.Limit, l.LimitGrace = time.Second, time.Second
	p, err := reaper.StartLasting(shell(dir, "trap 'echo asked >>said' TERM; while :; do sleep 0.02; done"), l, nil, nil)
	require.NoError(t, err)
	said := func() string { text, _ := os.ReadFile(filepath.Join(dir, "said")); return string(text) }
	require.Eventually(t, func() bool { return said() != "" }, time.Minute, time.Millisecond)
	p.Signal(false)
	exit, err := p.Wait()
	require.NoError(t, err)
	require.Equal(t, []any{"Killed", reaper.AtLimit, "asked\n"}, []any{exit.Signal, p.Cut(), said()})
}
