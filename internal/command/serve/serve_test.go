package serve

import (
	"io"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// run runs a command in this process, and returns its exit status.
func run(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	commands := []cli.Command{MasterCommand, AgentCommand, DetectCommand, ResourcesCommand, SalvageCommand}
	return cli.Run(commands, cli.Call{Args: args, Stdin: stdin, Stdout: stdout, Stderr: stderr})
}
