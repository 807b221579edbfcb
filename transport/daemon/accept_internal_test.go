package daemon

import (
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// exhaustedListener acts as in a process without a free file descriptor.
type exhaustedListener struct {
	net.Listener
	isClosed atomic.Bool
}

func (l *exhaustedListener) Accept() (net.Conn, error) {
	if l.isClosed.Load() {
		return nil, net.ErrClosed
	}
	return nil, &net.OpError{Op: "accept", Err: os.NewSyscallError("accept", syscall.EMFILE)}
}

func (l *exhaustedListener) Close() error {
	l.isClosed.Store(true)
	return nil
}

func TestFailedAcceptsAreLoggedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		c := &nodes{server: &server{Server: Server{Log: slog.New(slog.NewTextHandler(&log, nil))}}}

		c.serveHTTP(new(exhaustedListener), http.NotFoundHandler())
		time.Sleep(150 * time.Second)
		require.NoError(t, c.closers[0]())

		require.Equal(t, 3, strings.Count(log.String(), "cannot accept connections"), log.String())
		require.Contains(t, log.String(), "too many open files")
	})
}
