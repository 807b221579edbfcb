package builtin

import (
	"errors"
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// This file has the refusals that do not depend on the agent's machine, so that a test gets them, too.

// ErrCommand is process.ErrCommand.
var ErrCommand = errors.New("cannot run the command")

// CheckTask returns an error if the built-in executors have nothing to run for t.
func CheckTask(t msg.TaskInfo) error {
	if t.Command == nil {
		return fmt.Errorf("%w: task %q has no command", ErrCommand, t.ID)
	}
	return nil
}

// NoProgram returns the error for an executor without a command. noFunction says why it cannot run as a function either.
func NoProgram(id msg.ExecutorID, noFunction error) error {
	return fmt.Errorf("%w: executor %q has no command; set its command, or launch tasks with a command: %w", ErrCommand, id, noFunction)
}

// CheckCommand returns an error if no machine can start c.
func CheckCommand(c msg.CommandInfo) error {
	if c.Value == "" {
		return fmt.Errorf("%w: its value is empty; name a program, or a shell line", ErrCommand)
	}

	for _, v := range c.Env {
		switch name, _, hasValue := strings.Cut(v.Name, "="); {
		case hasValue: // first, because the other errors quote the whole name
			return fmt.Errorf("%w: a variable of its environment cannot be named %q", ErrCommand, name+"=…")
		case v.Secret != "":
			return fmt.Errorf("%w: its variable %s is a secret, but this agent does not support secrets; set a plain value", ErrCommand, v.Name)
		case strings.Contains(v.Name+v.Value, "\x00"): // the value may be a password
			return fmt.Errorf("%w: its variable %q contains a zero byte, which cannot be passed to a process", ErrCommand, v.Name)
		case v.Name == "":
			return fmt.Errorf("%w: a variable of its environment cannot be named %q", ErrCommand, v.Name)
		}
	}

	// The texts may have passwords, so the errors only name them.
	if strings.Contains(c.Value, "\x00") {
		return fmt.Errorf("%w: its value contains a zero byte, which cannot be passed to a process", ErrCommand)
	}
	if c.Shell { // a shell line has no arguments
		return nil
	}

	for i, argument := range c.Arguments {
		if strings.Contains(argument, "\x00") {
			return fmt.Errorf("%w: its argument %d contains a zero byte, which cannot be passed to a process", ErrCommand, i)
		}
	}
	return nil
}
