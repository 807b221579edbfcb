//go:build unix

package taskmeta

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

func TestUnwrapUndoesWrap(t *testing.T) {
	args, env := []string{"a=b", "", "-c"}, []msg.EnvVar{{Name: "a.b", Value: "c"}}
	for _, s := range []Setup{{}, {Dir: "/a b"}, {Dir: "/", Umask: "0027"}, {Script: true}, {MPI: true}, {MPI: true, Script: true},
		{Dir: "/d", Umask: "7", Script: true},
		{Options: Options{Signal: "USR1"}},
		{Dir: "/a\n\"b", Umask: "7", Script: true, MPI: true, Options: Options{Signal: "TERM", Attach: "00"}}} {
		task := msg.TaskInfo{Command: s.Wrap(args, env)}
		if s.Script {
			task.Data = []byte("true")
		}
		c, got := Unwrap(task)
		require.Equal(t, s, got)
		require.Equal(t, &msg.CommandInfo{Value: args[0], Arguments: args, Env: env}, c)
	}
}

// An agent that does not know an option must not start the command without it.
func TestUnknownOptionsAreLeftToTheShell(t *testing.T) {
	wrapped := Setup{Options: Options{Signal: "TERM"}}.Wrap([]string{"true"}, nil)
	require.NotEqual(t, wrapper, wrapped.Arguments[:len(wrapper)], "older agents would unwrap it")
	wrapped.Env[0].Value = strings.Replace(wrapped.Env[0].Value, "{", `{"later":1,`, 1)
	c, _ := Unwrap(msg.TaskInfo{Command: wrapped})
	require.Equal(t, wrapped, c)
}

// An older agent runs the wrapper. It does what was asked, or it starts nothing and says why.
func TestWrapperOnAnOlderAgent(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	for _, c := range []struct {
		setup          Setup
		variable, want string
		starts         bool
	}{
		{Setup{Dir: dir, Umask: "027"}, "plain_1", dir + "\n0027\n", true},
		{Setup{Dir: dir + "/missing"}, "plain", "not found", false},
		{Setup{Dir: dir}, "spark.master", "too old", false},
		{Setup{Dir: dir}, "BASH_FUNC_module%%", "too old", false},
		{Setup{Script: true}, "plain", "too old for --script", false},
		{Setup{Dir: dir, MPI: true}, "plain", "too old for --mpi", false},
		{Setup{Dir: "/\necho started; exit 0", Options: Options{Signal: "TERM"}}, "plain", "too old for --signal", false},
		{Setup{Options: Options{Attach: "00"}}, "plain", "too old for --pty and --stdin", false},
	} {
		box := t.TempDir()
		info := c.setup.Wrap([]string{"sh", "-c", "pwd -P; umask"}, []msg.EnvVar{{Name: c.variable}, {Name: "MESOS_SANDBOX", Value: box}})
		shell := exec.CommandContext(t.Context(), info.Value, info.Arguments[1:]...)
		for _, v := range info.Env {
			shell.Env = append(shell.Env, v.Name+"="+v.Value)
		}
		out, err := shell.CombinedOutput()
		require.Contains(t, string(out), c.want)
		require.Equal(t, c.starts, err == nil)
		marks, _ := filepath.Glob(filepath.Join(box, UnstartedFile))
		require.Equal(t, c.starts, marks == nil)
	}
}
