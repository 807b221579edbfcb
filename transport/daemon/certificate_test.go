package daemon

import (
	"bytes"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/testcert"
)

// A renewed certificate counts from the next connection on. Files that cannot be used change nothing.
func TestCertificateIsRenewed(t *testing.T) {
	ca := testcert.New(t)
	file := ca.Server(t, "127.0.0.1")
	var told bytes.Buffer
	c, err := newCertificate(Server{CertFile: file, Log: slog.New(slog.NewTextHandler(&told, nil))})
	require.NoError(t, err)
	first := c.current().Leaf
	require.Equal(t, first, c.current().Leaf)
	require.Empty(t, told.String())

	ca.Server(t, "127.0.0.1")
	renewed := c.current().Leaf
	require.NotEqual(t, first.SerialNumber, renewed.SerialNumber)
	require.Contains(t, told.String(), "certificate renewed")

	require.NoError(t, os.WriteFile(file, []byte("half a file"), 0o600))
	for range 3 {
		require.Equal(t, renewed, c.current().Leaf)
	}
	require.Equal(t, 1, strings.Count(told.String(), "the former one stays"), told.String())
}
