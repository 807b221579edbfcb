// Package offline has the commands that need no cluster: they run in virtual time, or play files.
package offline

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// Commands are the commands of this package.
var Commands = []cli.Command{demoCommand, jobsCommand, replayCommand, simCommand, soakCommand}

// failure is an error that invalid input did not cause.
type failure struct{ error }

// blameInput gives an error the status of a wrong argument, unless it is a failure, an interrupt or one of others.
func blameInput(err error, others ...error) error {
	if err == nil || errors.As(err, new(failure)) || slices.ContainsFunc(append(others, cli.ErrInterrupted), func(e error) bool { return errors.Is(err, e) }) {
		return err
	}
	return cli.Exit(cli.ExitUsage, err)
}

// until returns a reader of in that fails with cli.ErrInterrupted when ctx ends, even while a read of in blocks.
func until(ctx context.Context, in io.Reader) io.Reader {
	r, w := io.Pipe()
	context.AfterFunc(ctx, func() { w.CloseWithError(cli.ErrInterrupted) })
	go func() {
		_, err := io.Copy(w, in)
		w.CloseWithError(err)
	}()
	return r
}
