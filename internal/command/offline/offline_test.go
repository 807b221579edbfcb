package offline

import (
	"context"
	"io"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// run runs a command in this process, and returns its exit status.
func run(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return cli.Run(Commands, cli.Call{Args: args, Stdin: stdin, Stdout: stdout, Stderr: stderr})
}

// runUntil is run with a context that stands for an interrupt.
func runUntil(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return cli.Run(Commands, cli.Call{Args: args, Stdin: stdin, Stdout: stdout, Stderr: stderr, Ctx: ctx})
}
