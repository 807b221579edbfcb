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
// itself. An agent that lacks a field of the Setup runs the shell, which says that the agent is too old.
type Setup struct {
	Dir    string `json:"dir,omitempty"`    // where the command runs; "": in its sandbox
	Umask  string `json:"umask,omitempty"`  // in octal digits; "": the agent's
	Script bool   `json:"script,omitempty"` // the task's Data is a script, and the command's program is its name
	MPI    bool   `json:"mpi,omitempty"`    // the task is a member of a command with --mpi; see package mpi
	Options
}

// Commit 2750338d wraps a command without Options in another form, which Unwrap reads in its launches and checkpoints: wrapper is followed
// by the directory and the user's command, and wrapperVariable holds the text for the shell.
const (
	wrapperVariable = "PROFFER_HERE"
	noMPI           = `echo "this agent is too old for --mpi; upgrade it" >&2; exit 127` // ends that text for a member with MPI
)

var (
	wrapper     = []string{"/bin/sh", "-c", `eval "$` + wrapperVariable + `"`}
	umaskPrefix = regexp.MustCompile(`^umask ([0-7]{1,4}); `)
)

// Wrap returns the command for a program with its arguments and variables.
func (s Setup) Wrap(args []string, env []msg.EnvVar) *msg.CommandInfo {
	if s != (Setup{}) {
		env = append(slices.Clip(env), msg.EnvVar{Name: optionsVariable, Value: s.script()})
		args = slices.Concat(optionsWrapper, args)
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
