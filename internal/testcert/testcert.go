// Package testcert makes certificates for tests. Only tests import it.
package testcert

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Authority signs the certificates of a test.
type Authority struct {
	dir  string // has ca.pem
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// New makes an Authority in a temporary directory.
func New(t *testing.T) *Authority {
	t.Helper()
	a := &Authority{dir: t.TempDir()}
	a.cert, a.key = a.sign(t, "ca", x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	return a
}

// CA is the file that clients need.
func (a *Authority) CA() string { return filepath.Join(a.dir, "ca.pem") }

// Server writes a certificate for a server with that name or address, and its key, in one file.
func (a *Authority) Server(t *testing.T, name string) (file string) {
	t.Helper()
	template := x509.Certificate{DNSNames: []string{name}}
	if ip := net.ParseIP(name); ip != nil {
		template = x509.Certificate{IPAddresses: []net.IP{ip}}
	}
	a.sign(t, name, template)
	return filepath.Join(a.dir, name+".pem")
}

func (a *Authority) sign(t *testing.T, name string, c x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	c.Subject, c.SerialNumber = pkix.Name{CommonName: name}, big.NewInt(time.Now().UnixNano())
	c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	signer, by := key, &c
	if a.cert != nil {
		signer, by = a.key, a.cert
	}
	raw, err := x509.CreateCertificate(rand.Reader, &c, by, key.Public(), signer)
	require.NoError(t, err)
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret})...)
	require.NoError(t, os.WriteFile(filepath.Join(a.dir, name+".pem"), text, 0o600))
	signed, err := x509.ParseCertificate(raw)
	require.NoError(t, err)
	return signed, key
}

// Client trusts this authority alone.
func (a *Authority) Client() *http.Client {
	known := x509.NewCertPool()
	known.AddCert(a.cert)
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: known}, DisableKeepAlives: true}}
}
