//go:build unix

package reaper_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/test/long"
)

func lasting(dir string) reaper.Lasting {
	l := reaper.Lasting{Dir: filepath.Join(dir, "container"), Patience: time.Minute, Grace: time.Minute}
	_ = os.Mkdir(l.Dir, 0o700)
	return l
}

// gone waits until a process has ended. Its new parent may not have noticed.
func gone(t *testing.T, pid int) {
	t.Helper()
	require.Eventually(t, func() bool {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		var state string
		_, _ = fmt.Sscanf(string(stat), "%d %s %s", new(int), new(string), &state)
		return state == "Z" || syscall.Kill(pid, 0) == syscall.ESRCH
	}, 10*time.Second, time.Millisecond, "process %d lives", pid)
}

// A lasting command survives the program that started it, and obeys the next one.
func TestLasting(t *testing.T) {
	dir := t.TempDir()
	pid := killEmbedder(t, embedLasting, dir)
	for range 3 { // programs that leave it
		p := reaper.Adopt(lasting(dir).Dir)
		p.Leave()
		_, err := p.Wait()
		require.ErrorIs(t, err, reaper.ErrLeft)
	}
	require.NoError(t, syscall.Kill(pid, 0))
	p := reaper.Adopt(lasting(dir).Dir)
	p.Signal(false)
	exit, err := p.Wait()
	require.NoError(t, err)
	require.Equal(t, reaper.Exit{Signal: "Terminated"}, exit)
	gone(t, pid)
}

// What a lasting command ended with is known to programs that come later.
func TestLastingEndsMeanwhile(t *testing.T) {
	dir := t.TempDir()
	p, err := reaper.StartLasting(shell(dir, "until test -e go; do sleep 0.01; done; exit 7"), lasting(dir), nil, nil)
	require.NoError(t, err)
	p.Leave()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), nil, 0o600))
	for range 2 {
		exit, err := reaper.Adopt(lasting(dir).Dir).Wait()
		require.NoError(t, err)
		require.Equal(t, reaper.Exit{Status: 7}, exit)
	}
}

// Why one was not started is known as well.
func TestLastingFailsToStart(t *testing.T) {
	dir := t.TempDir()
	require.True(t, reaper.NeverBegan(lasting(dir).Dir))
	_, err := reaper.StartLasting(reaper.Command{Program: "./none", Args: []string{"none"}, Dir: dir}, lasting(dir), nil, nil)
	require.EqualError(t, err, `program "./none": no such file or directory`)
	_, err = reaper.Adopt(lasting(dir).Dir).Wait()
	require.EqualError(t, err, `program "./none": no such file or directory`)
}

// A directory that was cleared tells nothing of its last command, and serves the next one.
func TestClear(t *testing.T) {
	defer reaper.EndIdle()
	dir := t.TempDir()
	l := lasting(dir)
	for status := range 3 {
		p, err := reaper.StartLasting(shell(dir, fmt.Sprintf("until test -e go%d; do sleep 0.01; done; exit %[1]d", status)), l, nil, nil)
		require.NoError(t, err)
		require.False(t, reaper.Clear(l.Dir) || reaper.NeverBegan(l.Dir), "the command runs")
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprint("go", status)), nil, 0o600))
		for range 2 {
			exit, err := p.Wait()
			require.NoError(t, err)
			require.Equal(t, reaper.Exit{Status: status}, exit)
			require.False(t, reaper.NeverBegan(l.Dir))
			p = reaper.Adopt(l.Dir)
		}
		p.Leave()
		require.Eventually(t, func() bool { return reaper.Clear(l.Dir) }, time.Minute, time.Millisecond)
		require.True(t, reaper.NeverBegan(l.Dir))
	}
}

// The time limit holds while no program watches.
func TestLastingHasALimit(t *testing.T) {
	dir := t.TempDir()
	l := lasting(dir)
	l.Limit = 20 * time.Millisecond
	p, err := reaper.StartLasting(shell(dir, "sleep 300"), l, nil, nil)
	require.NoError(t, err)
	p.Leave()
	p = reaper.Adopt(l.Dir)
	exit, err := p.Wait()
	require.NoError(t, err)
	require.Equal(t, reaper.Exit{Signal: "Killed"}, exit)
	require.Equal(t, reaper.AtLimit, p.Cut())
}

// If no program comes, a lasting command ends by itself: gently, then by force.
func TestLastingIsNotForEver(t *testing.T) {
	long.Only(t, "waits for a real timeout")
	dir := t.TempDir()
	l := lasting(dir)
	l.Patience, l.Grace = 50*time.Millisecond, 2*time.Second
	p, err := reaper.StartLasting(shell(dir, "trap 'echo > asked' TERM; echo $$ > new; mv new pid; while true; do sleep 0.01; done"), l, nil, nil)
	require.NoError(t, err)
	var pid int
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "pid"))
		_, err := fmt.Sscan(string(text), &pid)
		return err == nil
	}, 10*time.Second, time.Millisecond)
	p.Leave()
	gone(t, pid)
	require.FileExists(t, filepath.Join(dir, "asked"))
	p = reaper.Adopt(l.Dir)
	exit, err := p.Wait()
	require.NoError(t, err)
	require.Equal(t, reaper.Exit{Signal: "Killed"}, exit)
	require.Equal(t, reaper.Unwatched, p.Cut())
}

// If somebody kills the parent process of a lasting command, the rest of the command is killed by the next program. A process that has
// the same number by chance, or had it before a reboot, is left alone.
func TestLastingParentDies(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere nobody looks for the rest")
	}
	dir := t.TempDir()
	p, err := reaper.StartLasting(shell(dir, "sleep 300 & echo $! $PPID > new; mv new pids; wait"), lasting(dir), nil, nil)
	require.NoError(t, err)
	var pid, parent int
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "pids"))
		_, err := fmt.Sscan(string(text), &pid, &parent)
		text, _ = os.ReadFile(filepath.Join(lasting(dir).Dir, "state")) // the parent writes the id just after the command's start
		return err == nil && len(text) > 0 && !strings.Contains(string(text), `"Process":0`)
	}, 10*time.Second, time.Millisecond)
	p.Leave()
	require.NoError(t, syscall.Kill(parent, syscall.SIGKILL))
	exit, err := reaper.Adopt(lasting(dir).Dir).Wait()
	require.NoError(t, err)
	require.Equal(t, reaper.Exit{Status: -1}, exit)
	gone(t, pid)

	stranger := exec.Command("sleep", "300")
	stranger.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	require.NoError(t, stranger.Start())
	file := filepath.Join(lasting(dir).Dir, "state")
	var noted struct {
		Process     int
		Began, Boot string
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &noted))
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", stranger.Process.Pid))
	require.NoError(t, err)
	noted.Process = stranger.Process.Pid
	began := strings.Fields(string(stat))[21]
	for _, n := range [][2]string{{"1", noted.Boot}, {began, "another"}} { // not noted.Began: both may have started in the same clock tick
		noted.Began, noted.Boot = n[0], n[1]
		text, err := json.Marshal(noted)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, text, 0o600))
		exit, err = reaper.Adopt(lasting(dir).Dir).Wait()
		require.NoError(t, err)
		require.Equal(t, reaper.Exit{Status: -1}, exit)
	}
	require.NoError(t, stranger.Process.Signal(syscall.SIGTERM))
	require.ErrorContains(t, stranger.Wait(), "terminated", "nobody has killed it")
}

// A directory that is empty, or gone, is that of a command that has ended.
func TestAdoptNobody(t *testing.T) {
	for _, dir := range []string{t.TempDir(), filepath.Join(t.TempDir(), "none")} {
		p := reaper.Adopt(dir)
		p.Signal(true)
		exit, err := p.Wait()
		require.NoError(t, err)
		require.Equal(t, reaper.Exit{Status: -1}, exit)
		p.Leave()
	}
}
