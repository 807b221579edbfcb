//go:build unix

package reaper_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/test/long"
)

// A test binary with one of these only starts a command, in the directory that it names.
const (
	embed        = "PROFFER_TEST_EMBED"
	embedLasting = "PROFFER_TEST_EMBED_LASTING"
)

const child = "sleep 300 & echo $! > pid; echo ready; wait"

func TestMain(m *testing.M) {
	dir, lastingDir := os.Getenv(embed), os.Getenv(embedLasting)
	if dir+lastingDir == "" {
		os.Exit(m.Run())
	}
	var err error
	if dir != "" {
		_, err = reaper.Start(shell(dir, child), os.Stdout, os.Stderr)
	} else {
		_, err = reaper.StartLasting(shell(lastingDir, child), lasting(lastingDir), os.Stdout, os.Stderr)
	}
	fmt.Println(err)
	time.Sleep(time.Minute)
}

func shell(dir, line string) reaper.Command {
	return reaper.Command{Program: "sh", Args: []string{"sh", "-c", line}, Env: os.Environ(), Dir: dir}
}

// killEmbedder has another program start a command, kills that program, and returns the id of a process of the command.
func killEmbedder(t *testing.T, how, dir string) (pid int) {
	t.Helper()
	self := exec.Command(os.Args[0])
	self.Env = append(os.Environ(), how+"="+dir)
	out, err := self.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, self.Start())
	for lines := bufio.NewScanner(out); lines.Scan() && lines.Text() != "ready"; {
	}
	text, err := os.ReadFile(filepath.Join(dir, "pid"))
	require.NoError(t, err)
	pid, err = strconv.Atoi(strings.TrimSpace(string(text)))
	require.NoError(t, err)
	require.NoError(t, syscall.Kill(pid, 0))
	require.NoError(t, self.Process.Kill())
	_ = self.Wait()
	return pid
}

// A command ends with the program that started it, however that ends.
func TestEmbedderDies(t *testing.T) {
	pid := killEmbedder(t, embed, t.TempDir())
	require.Eventually(t, func() bool { return syscall.Kill(pid, 0) == syscall.ESRCH }, 10*time.Second, time.Millisecond)
}

// The embedding program's own children are its own: it gets their status, and a daemon of theirs is nobody's business.
func TestOthersAreLeftAlone(t *testing.T) {
	dir := t.TempDir()
	p, err := reaper.Start(shell(dir, "sleep 300"), nil, nil)
	require.NoError(t, err)
	mine := exec.Command("sh", "-c", "sleep 300 >/dev/null 2>&1 & echo $!; exit 5")
	out, err := mine.Output()
	require.Equal(t, 5, err.(*exec.ExitError).ExitCode())
	p.Signal(true)
	require.Equal(t, reaper.Exit{Signal: "Killed"}, p.Wait())
	p.Signal(true) // nothing happens
	pid, err := strconv.Atoi(strings.TrimSpace(string(out)))
	require.NoError(t, err)
	require.NoError(t, syscall.Kill(pid, syscall.SIGKILL), "the daemon lives")
}

// Where somebody kills the parent process, the command's group ends as well.
func TestParentDies(t *testing.T) {
	long.Only(t, "waits for real timeouts")
	dir := t.TempDir()
	p, err := reaper.Start(shell(dir, "sleep 300 & echo $! $PPID > new; mv new pids; wait"), nil, nil)
	require.NoError(t, err)
	var pid, parent int
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "pids"))
		_, err := fmt.Sscan(string(text), &pid, &parent)
		return err == nil
	}, 10*time.Second, time.Millisecond)
	require.NoError(t, syscall.Kill(parent, syscall.SIGKILL))
	require.Equal(t, reaper.Exit{Status: -1}, p.Wait())
	require.Eventually(t, func() bool { return syscall.Kill(pid, 0) == syscall.ESRCH }, 10*time.Second, time.Millisecond)
}

// Processes that fork all the time are killed as well, even if a search through all processes takes longer than each of them lives.
func TestForks(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere only the group is killed")
	}
	dir := t.TempDir()

	bystanders, err := reaper.Start(shell(dir, "for i in $(seq 300); do sleep 300 & done; echo $! > bystander; wait"), nil, nil)
	require.NoError(t, err)
	defer bystanders.Wait()
	defer bystanders.Signal(true)
	bystander := numberIn(t, dir, "bystander")

	p, err := reaper.Start(shell(dir, `echo 'echo $$ > last; sleep 0.001; setsid sh ./again & exit' > again; sh ./again; sleep 300`), nil, nil)
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(dir, "last"))
		return err == nil
	}, 10*time.Second, time.Millisecond)
	time.Sleep(50 * time.Millisecond)
	p.Signal(true)
	require.Equal(t, reaper.Exit{Signal: "Killed"}, p.Wait())
	before, err := os.ReadFile(filepath.Join(dir, "last"))
	require.NoError(t, err)
	time.Sleep(20 * time.Millisecond)
	after, err := os.ReadFile(filepath.Join(dir, "last"))
	require.NoError(t, err)
	require.Equal(t, before, after)
	require.NoError(t, syscall.Kill(bystander, 0), "another command's processes live on")
}

// A script that names no interpreter is run by the shell.
func TestPlainScript(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "script"), []byte("exit $1\n"), 0o755))
	p, err := reaper.Start(reaper.Command{Program: "./script", Args: []string{"script", "5"}, Dir: dir}, nil, nil)
	require.NoError(t, err)
	require.Equal(t, reaper.Exit{Status: 5}, p.Wait())
}

// What keeps a command from running is told.
func TestStartFails(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "lost"), []byte("#!/no/such/interpreter\n"), 0o755))
	for program, want := range map[string]string{
		"./lost": `program "./lost": no such file or directory; the interpreter that its first line names is not there`,
		"./none": `program "./none": no such file or directory`,
	} {
		_, err := reaper.Start(reaper.Command{Program: program, Args: []string{program}, Dir: dir}, nil, nil)
		require.EqualError(t, err, want)
	}
	_, err := reaper.Start(shell(filepath.Join(dir, "none"), "true"), nil, nil)
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestBackgroundProcessEndsWithItsCommand(t *testing.T) {
	dir := t.TempDir()
	p, err := reaper.Start(shell(dir, "sleep 100 & echo $! > child; exit 3"), nil, nil)
	require.NoError(t, err)

	require.Equal(t, reaper.Exit{Status: 3}, p.Wait())
	require.ErrorIs(t, syscall.Kill(numberIn(t, dir, "child"), 0), syscall.ESRCH)
}

// The first process obeys SIGTERM. Its child goes on working, until SIGKILL comes.
func TestChildKeepsItsGracePeriod(t *testing.T) {
	const stubborn = `trap "" TERM; echo $$ > child; while kill -0 $PPID; do sleep 0.01; done; sleep 0.1; echo 1 > worked; exec sleep 100`

	dir := t.TempDir()
	p, err := reaper.Start(shell(dir, "sh -c '"+stubborn+"' & wait"), nil, nil)
	require.NoError(t, err)
	pid := numberIn(t, dir, "child")

	p.Signal(false)
	numberIn(t, dir, "worked")

	p.Signal(true)
	require.Equal(t, reaper.Exit{Signal: "Terminated"}, p.Wait())
	require.ErrorIs(t, syscall.Kill(pid, 0), syscall.ESRCH)
}
