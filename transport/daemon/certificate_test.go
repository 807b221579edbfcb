package daemon

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// WriteCertificate writes a self-signed certificate for a name or address, and its key. It returns what a client needs to trust it.
func WriteCertificate(t *testing.T, file, name string) *tls.Config {
	t.Helper()
	c := &x509.Certificate{DNSNames: []string{name}, NotAfter: time.Now().Add(time.Hour)}
	if ip := net.ParseIP(name); ip != nil {
		c.DNSNames, c.IPAddresses = nil, []net.IP{ip}
	}
	public, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	raw, err := x509.CreateCertificate(rand.Reader, c, c, public, key)
	require.NoError(t, err)
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret})...)
	require.NoError(t, os.WriteFile(file, text, 0o600))
	trusted := x509.NewCertPool()
	require.True(t, trusted.AppendCertsFromPEM(text))
	return &tls.Config{RootCAs: trusted}
}

// A renewed certificate counts from the next connection on. Files that cannot be used change nothing.
func TestCertificateIsRenewed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cert.pem")
	WriteCertificate(t, file, "127.0.0.1")
	var told bytes.Buffer
	c, err := newCertificate(Server{CertFile: file, Log: slog.New(slog.NewTextHandler(&told, nil))})
	require.NoError(t, err)
	first := c.current().Leaf
	require.Equal(t, first, c.current().Leaf)
	require.Empty(t, told.String())

	WriteCertificate(t, file, "127.0.0.1")
	renewed := c.current().Leaf
	require.NotEqual(t, first.SerialNumber, renewed.SerialNumber)
	require.Contains(t, told.String(), "certificate renewed")

	require.NoError(t, os.WriteFile(file, []byte("half a file"), 0o600))
	for range 3 {
		require.Equal(t, renewed, c.current().Leaf)
	}
	require.Equal(t, 1, strings.Count(told.String(), "the former one stays"), told.String())
}

func TestCertificateWithByteOrderMark(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cert.pem")
	WriteCertificate(t, file, "127.0.0.1")
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, append([]byte("\uFEFF"), text...), 0o600))

	c, err := newCertificate(Server{CertFile: file})
	require.NoError(t, err)

	var watcher server
	watcher.WatchedCertificates = []string{file}
	require.Equal(t, c.current().Leaf.NotAfter, watcher.expiries()[file])
}
