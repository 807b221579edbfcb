package taskmeta

import (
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
	wrapped.Env[0].Value = strings.Replace(wrapped.Env[0].Value, "{", `{"later":1,`, 1)
	c, _ := Unwrap(msg.TaskInfo{Command: wrapped})
	require.Equal(t, wrapped, c)
}

func TestUnwrapReadsTheFormOfTheRelease(t *testing.T) {
	text := `umask 027; unset PROFFER_HERE; echo "this agent is too old for --mpi; upgrade it" >&2; exit 127`
	wrapped := &msg.CommandInfo{
		Value:     "/bin/sh",
		Arguments: []string{"/bin/sh", "-c", `eval "$PROFFER_HERE"`, "/home", "ls", "-l"},
		Env:       []msg.EnvVar{{Name: "PROFFER_HERE", Value: text}},
	}

	c, setup := Unwrap(msg.TaskInfo{Command: wrapped, Data: []byte("true")})
	require.Equal(t, Setup{Dir: "/home", Umask: "027", Script: true, MPI: true}, setup)
	require.Equal(t, &msg.CommandInfo{Value: "ls", Arguments: []string{"ls", "-l"}}, c)
}
