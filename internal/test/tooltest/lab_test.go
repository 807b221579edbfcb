//go:build linux

package tooltest

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// patience limits everything that a test waits for.
const patience = 3 * time.Minute

// bin is the directory of the proffer command. The first test builds it.
var bin string

func TestMain(m *testing.M) {
	status := m.Run()
	_ = os.RemoveAll(bin)
	os.Exit(status)
}

// lab is a master and its agents, each a process on loopback, and the shell of a user.
type lab struct {
	t    *testing.T
	top  string              // has the files of the daemons, and dir
	dir  string              // the user's directory
	env  []string            // the user's variables; the last one of a name counts
	user *syscall.Credential // of the shell; nil: that of the test
	url  string
	host []string // a program that runs its arguments on the machine of the shell and of new daemons; nil: this machine

	access []string // flags of all daemons
}

// startLab starts a master without agents. If the shell has another user than the daemons, access must admit it.
func startLab(t *testing.T, access ...string) *lab {
	toolsDir(t)
	l := newLab(t)
	l.access = access
	l.url = l.daemon("master", "--registry", filepath.Join(l.top, "registry")).name
	l.env = append(l.env, "PROFFER_MASTER="+l.url)
	return l
}

// newLab returns a lab without daemons.
func newLab(t *testing.T) *lab {
	if bin == "" {
		dir := openDir(t)
		prepare(t, "go", "build", "-o", dir, "../../../cmd/proffer")
		bin = dir
	}
	l := &lab{t: t, top: openDir(t)}
	t.Cleanup(func() { _ = os.RemoveAll(l.top) })
	l.dir = filepath.Join(l.top, "user")
	require.NoError(t, os.Mkdir(l.dir, 0o755))
	l.env = []string{"PATH=" + bin + ":/usr/local/bin:/usr/bin:/bin", "HOME=" + l.dir, "LANG=C.UTF-8"}
	return l
}

// openDir makes a temporary directory that other users can enter.
func openDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "proffer-tools-")
	require.NoError(t, err)
	require.NoError(t, os.Chmod(dir, 0o755))
	dir, err = filepath.EvalSymlinks(dir)
	require.NoError(t, err)
	return dir
}

// daemon is a master or an agent.
type daemon struct {
	*exec.Cmd
	name string // the URL of a master, or the id of an agent
}

// daemon starts a daemon, and waits until it is ready. It ends with the test.
func (l *lab) daemon(name string, flags ...string) daemon {
	l.t.Helper()
	args := slices.Concat(l.host, []string{filepath.Join(bin, "proffer"), name, "--listen", "127.0.0.1:0"}, l.access, flags)
	c := exec.CommandContext(l.t.Context(), args[0], args[1:]...)
	var log strings.Builder
	c.Env, c.Stderr, c.WaitDelay = l.env, &log, 20*time.Second
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGTERM) }
	out, err := c.StdoutPipe()
	require.NoError(l.t, err)
	require.NoError(l.t, c.Start())
	l.t.Cleanup(func() { _ = c.Wait() })
	defer time.AfterFunc(patience, func() { _ = c.Process.Kill() }).Stop()
	lines := bufio.NewScanner(out)
	if !lines.Scan() {
		_ = c.Wait()
		l.t.Fatalf("the %s did not start: %s", name, &log)
	}
	return daemon{c, strings.Fields(lines.Text())[1]}
}

// addAgent starts an agent with the user's variables. Its work directory is name in l.top. The flags override the usual ones.
func (l *lab) addAgent(name string, flags ...string) daemon {
	l.t.Helper()
	return l.daemon("agent", append([]string{"--work-dir", filepath.Join(l.top, name), "--limits=false", "--resources", "cpus:4;mem:8192;disk:1000"}, flags...)...)
}

// command returns the user's shell for a script. It leads a process group, as at a terminal.
func (l *lab) command(script string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(l.t.Context(), patience)
	l.t.Cleanup(cancel)
	args := slices.Concat(l.host, []string{"bash", "-ec", script})
	c := exec.CommandContext(ctx, args[0], args[1:]...)
	c.Dir, c.Env, c.WaitDelay, c.SysProcAttr = l.dir, l.env, 5*time.Second, &syscall.SysProcAttr{Setpgid: true, Credential: l.user}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	return c
}

// try runs a script in the user's shell.
func (l *lab) try(script string) (status int, stdout, stderr string) {
	var out, told strings.Builder
	c := l.command(script)
	c.Stdout, c.Stderr = &out, &told
	if err := c.Run(); c.ProcessState == nil {
		require.NoError(l.t, err)
	}
	return c.ProcessState.ExitCode(), out.String(), told.String()
}

// sh runs a script that must succeed, and returns its output without the last newline.
func (l *lab) sh(script string) string {
	l.t.Helper()
	status, out, told := l.try(script)
	require.Zero(l.t, status, "%s\n%s%s", script, out, told)
	return strings.TrimSuffix(out, "\n")
}

// await repeats a script until it succeeds.
func (l *lab) await(script string) {
	l.t.Helper()
	for start := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		status, out, told := l.try(script)
		if status == 0 {
			return
		}
		require.Less(l.t, time.Since(start), patience, "%s\n%s%s", script, out, told)
	}
}

// write makes a file in the user's directory.
func (l *lab) write(name, text string) {
	require.NoError(l.t, os.WriteFile(filepath.Join(l.dir, name), []byte(text), 0o755))
}

var codeBlock = regexp.MustCompile("(?ms)^```[a-z]*\n(.*?)^```$")

// recipe returns the blocks of code in a section of a page of the manual.
func recipe(t *testing.T, page, heading string) (blocks []string) {
	_, section, found := strings.Cut(docsFile(t, page), "\n## "+heading+"\n")
	require.True(t, found, "%s has no section %q", page, heading)
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range codeBlock.FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// docsFile returns a page of the manual, or a file that comes with it.
func docsFile(t *testing.T, name string) string {
	text, err := os.ReadFile("../../../docs/" + name)
	require.NoError(t, err)
	return string(text)
}
