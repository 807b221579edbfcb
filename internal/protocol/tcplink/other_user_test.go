package tcplink

import (
	"io"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/otheruser"
)

func TestOtherUserNeedsTLS(t *testing.T) {
	stranger := otheruser.Dialer(t)

	s, err := Listen("127.0.0.1:0", nil)
	require.NoError(t, err)
	logged := make(lines, 10)
	s.Log = slog.New(slog.NewTextHandler(logged, nil))
	serve(t, s)

	conn, err := stranger.Dial("tcp", s.Addr().String())
	require.NoError(t, err)
	defer conn.Close()

	_, err = conn.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
	require.Len(t, logged, 1)
	require.Regexp(t, "SecretTLS.*the caller has the uid 60002", <-logged)
	require.ErrorContains(t, dialer{}.explain(err), "its own user")
}
