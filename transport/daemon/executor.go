package daemon

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// executorArgument is the default of AgentConfig.ExecutorArguments. It makes this program an executor before main begins.
const executorArgument = "proffer: executor of a task"

func init() {
	if len(os.Args) != 2 || os.Args[1] != executorArgument {
		return
	}

	// Such a program must not give its rights to a caller who uses this argument.
	if isSetID := os.Getuid() != os.Geteuid() || os.Getgid() != os.Getegid(); isSetID {
		fmt.Fprintln(os.Stderr, "a set-user-ID or set-group-ID program runs no executor")
		os.Exit(1)
	}

	ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt) // never stopped, so no further signal ends it
	if err := RunExecutor(ctx); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// RunExecutor runs the tasks that an agent has started this process for: see [AgentConfig.ExecutorArguments]. It returns when they have
// ended. If ctx ends, it asks them to end; the program should end ctx at SIGTERM.
func RunExecutor(ctx context.Context) error {
	e, err := process.NewExecutor()
	if err != nil {
		return &ConfigError{"ExecutorArguments", err}
	}
	defer e.Close()
	defer context.AfterFunc(ctx, e.End)()
	return mesosv1.RunExecutor(context.WithoutCancel(ctx), e)
}
