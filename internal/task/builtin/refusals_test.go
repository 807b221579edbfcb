package builtin_test

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/builtin"
	"github.com/proffer-go/proffer/offer/msg"
)

func TestRefusalsNameTheirCause(t *testing.T) {
	withVariable := func(v msg.EnvVar) error {
		return builtin.CheckCommand(msg.CommandInfo{Value: "true", Env: []msg.EnvVar{v}})
	}

	for cause, err := range map[string]error{
		`task "a" has no command`:           builtin.CheckTask(msg.TaskInfo{ID: "a"}),
		`executor "e" has no command`:       builtin.NoProgram("e", fs.ErrNotExist),
		"its value is empty":                builtin.CheckCommand(msg.CommandInfo{Shell: true}),
		"argument 1 contains a zero byte":   builtin.CheckCommand(msg.CommandInfo{Value: "echo", Arguments: []string{"echo", "password\x00"}}),
		"its value contains a zero byte":    builtin.CheckCommand(msg.CommandInfo{Value: "echo password\x00", Shell: true}),
		"its variable A is a secret":        withVariable(msg.EnvVar{Name: "A", Secret: "password"}),
		`variable "A" contains a zero byte`: withVariable(msg.EnvVar{Name: "A", Value: "password\x00"}),
		`cannot be named "A=…"`:             withVariable(msg.EnvVar{Name: "A=password\x00"}),
	} {
		require.ErrorIs(t, err, builtin.ErrCommand)
		require.ErrorContains(t, err, cause)
		require.NotContains(t, err.Error(), "password")
	}
}

func TestAShellLineIgnoresItsArguments(t *testing.T) {
	command := msg.CommandInfo{Value: "true", Shell: true, Arguments: []string{"\x00"}}
	require.NoError(t, builtin.CheckTask(msg.TaskInfo{Command: &command}))
	require.NoError(t, builtin.CheckCommand(command))
}
