package errno_test

import (
	"errors"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/errno"
)

func TestRefusedConnection(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()

	// Nothing listens on the port of a client, and no other test gets that port.
	client, err := net.Dial("tcp", listener.Addr().String())
	require.NoError(t, err)
	defer client.Close()

	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}} // bound first, so that it cannot connect to itself
	_, err = dialer.Dial("tcp", client.LocalAddr().String())
	require.True(t, errno.Is(err, syscall.ECONNREFUSED), "%v", err)
	require.False(t, errno.Is(err, syscall.EPIPE))
}

func TestClosedPipe(t *testing.T) {
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	defer writer.Close()
	require.NoError(t, reader.Close())

	_, err = writer.WriteString("output")
	require.True(t, errno.Is(err, syscall.EPIPE), "%v", err)
	require.True(t, errno.Is(errors.Join(syscall.EIO, err), syscall.EPIPE))
	require.False(t, errno.Is(nil, syscall.EPIPE))
}
