package taskmeta

import (
	"regexp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// Setup is what a command of proffer run needs beyond a CommandInfo of Mesos.
//
// It travels as a shell command that wraps the user's command. Package process recognizes that form, and starts the user's command
// itself. Older agents run the shell, which either does the same, or says that the agent is too old.
type Setup struct {
	Dir    string `json:"dir,omitempty"`    // where the command runs; "": in its sandbox
	Umask  string `json:"umask,omitempty"`  // in octal digits; "": the agent's
	Script bool   `json:"script,omitempty"` // the task's Data is a script, and the command's program is its name
	MPI    bool   `json:"mpi,omitempty"`    // the task is a member of a command with --mpi; see package mpi
	Options
}

// wrapperVariable holds the text for the shell, so that lists of tasks show the user's command.
const wrapperVariable = "PROFFER_HERE"

// wrapper is followed by the directory, which becomes $0, and by the user's command. The shell does not interpret them.
var wrapper = []string{"/bin/sh", "-c", `eval "$` + wrapperVariable + `"`}

// If the shell ends instead of becoming the command, a file tells the agent that the command has not started.
const (
	markUnstarted = `trap ': >"$MESOS_SANDBOX/` + UnstartedFile + `"' EXIT` + "\n"
	inDirectory   = `cd "$0" && command -v -- "$1" >/dev/null && exec "$@"
echo "$1: not found, or not executable, in $0" >&2; exit 127`
	noScripts  = `echo "this agent is too old for --script; upgrade it" >&2; exit 127`
	noMPI      = `echo "this agent is too old for --mpi; upgrade it" >&2; exit 127`
	noOddNames = `echo "with --here this agent is too old for variables with names such as a.b; upgrade it" >&2; exit 127`
)

var (
	shellName   = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	umaskPrefix = regexp.MustCompile(`^umask ([0-7]{1,4}); `)
)

// ShellDrops reports whether a shell may fail to pass on a variable with this name, such as spark.master.
func ShellDrops(name string) bool { return !shellName.MatchString(name) }

// Wrap returns the command for a program with its arguments and variables.
func (s Setup) Wrap(args []string, env []msg.EnvVar) *msg.CommandInfo {
	if s.Options != (Options{}) {
		env = append(slices.Clip(env), msg.EnvVar{Name: optionsVariable, Value: s.script()})
		args = slices.Concat(optionsWrapper, args)
	} else if s.Dir != "" || s.Script || s.MPI {
		text := inDirectory
		switch {
		case s.MPI:
			text = noMPI
		case s.Script:
			text = noScripts
		case slices.ContainsFunc(env, func(v msg.EnvVar) bool { return ShellDrops(v.Name) }):
			text = noOddNames
		}
		text = "unset " + wrapperVariable + "; " + markUnstarted + text
		if s.Umask != "" {
			text = "umask " + s.Umask + "; " + text
		}
		env = append(slices.Clip(env), msg.EnvVar{Name: wrapperVariable, Value: text})
		args = slices.Concat(wrapper, []string{s.Dir}, args)
	}
	return &msg.CommandInfo{Value: args[0], Arguments: args, Env: env}
}

// Unwrap undoes Wrap for the command of a task. It returns any other command unchanged.
func Unwrap(t msg.TaskInfo) (*msg.CommandInfo, Setup) {
	c, n := t.Command, len(wrapper)
	switch {
	case c == nil || c.Shell || c.Value != wrapper[0] || len(c.Arguments) <= n:
		return c, Setup{}
	case slices.Equal(c.Arguments[:n], optionsWrapper):
		return unwrapOptions(c)
	case len(c.Arguments) < n+2 || !slices.Equal(c.Arguments[:n], wrapper):
		return c, Setup{}
	}
	s, inner := Setup{Dir: c.Arguments[n], Script: len(t.Data) > 0}, *c
	inner.Value, inner.Arguments, inner.Env = c.Arguments[n+1], c.Arguments[n+1:], nil
	for _, v := range c.Env {
		if v.Name != wrapperVariable {
			inner.Env = append(inner.Env, v)
			continue
		}
		s.MPI = strings.HasSuffix(v.Value, noMPI)
		if m := umaskPrefix.FindStringSubmatch(v.Value); m != nil {
			s.Umask = m[1]
		}
	}
	return &inner, s
}
