//go:build unix

package cli

import (
	"context"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// The first interrupt ends the first context, and the second one the other.
func TestInterrupts(t *testing.T) {
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		var c Call
		defer c.catch(2)()
		for _, ctx := range []context.Context{c.Ctx, c.AtOnce} {
			require.NoError(t, ctx.Err())
			require.NoError(t, syscall.Kill(os.Getpid(), s))
			<-ctx.Done()
			require.ErrorIs(t, context.Cause(ctx), ErrInterrupted)
		}
	}
}
