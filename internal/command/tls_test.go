//go:build unix

package command

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// authority signs the certificates of a test.
type authority struct {
	dir  string // has ca.pem
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	a := &authority{dir: t.TempDir()}
	a.cert, a.key = a.sign(t, "ca", x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	return a
}

// ca is the file that clients need.
func (a *authority) ca() string { return filepath.Join(a.dir, "ca.pem") }

// server writes a certificate for a server with that name or address, and its key, in one file.
func (a *authority) server(t *testing.T, name string) (file string) {
	t.Helper()
	template := x509.Certificate{DNSNames: []string{name}}
	if ip := net.ParseIP(name); ip != nil {
		template = x509.Certificate{IPAddresses: []net.IP{ip}}
	}
	a.sign(t, name, template)
	return filepath.Join(a.dir, name+".pem")
}

func (a *authority) sign(t *testing.T, name string, c x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	c.Subject, c.SerialNumber = pkix.Name{CommonName: name}, big.NewInt(time.Now().UnixNano())
	c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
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

// client trusts this authority alone.
func (a *authority) client() *http.Client {
	known := x509.NewCertPool()
	known.AddCert(a.cert)
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: known}, DisableKeepAlives: true}}
}

// Master, agent and run speak HTTPS with each other. The certificate of the agent has only its host's name, by which nobody dials it.
func TestDaemonsSpeakHTTPS(t *testing.T) {
	t.Parallel()
	dir, ca := t.TempDir(), newAuthority(t)
	hostname, err := os.Hostname()
	require.NoError(t, err)
	credentials := filepath.Join(dir, "credentials")
	require.NoError(t, os.WriteFile(credentials, []byte("ann a\n"), 0o600))
	master, words := startDaemon(t, "master", "--registry", filepath.Join(dir, "registry"), "--credentials", credentials, "--tls-cert", ca.server(t, "127.0.0.1"))
	url := words[1]
	require.Regexp(t, `^https://127\.0\.0\.1:\d+$`, url)
	agent, words := startDaemon(t, "agent", "--master", url, "--tls-ca", ca.ca(), "--work-dir", filepath.Join(dir, "agent"), "--credentials", credentials,
		"--resources", "cpus:1;mem:256;disk:100", "--tls-cert", ca.server(t, hostname))
	require.True(t, strings.HasPrefix(words[2], "https://"+hostname+":"), words[2])

	var out, told bytes.Buffer
	require.Equal(t, 5, run([]string{"run", "--master", url, "--tls-ca", ca.ca(), "--credentials", credentials, "--", "sh", "-c", "echo hello; exit 5"}, nil, &out, &told), told.String())
	require.Equal(t, "hello\n", out.String())

	told.Reset()
	require.Equal(t, cli.ExitFail, run([]string{"run", "--master", url, "--credentials", credentials, "--", "true"}, nil, io.Discard, &told))
	require.Contains(t, told.String(), "certificate signed by unknown authority")
	for _, at := range []string{url, "https://127.0.0.1:" + words[2][strings.LastIndex(words[2], ":")+1:]} {
		answer, err := http.Get(strings.Replace(at, "https", "http", 1) + "/health")
		require.NoError(t, err)
		answer.Body.Close()
		require.Equal(t, http.StatusBadRequest, answer.StatusCode, "plain HTTP is refused")
	}
	agent.finish(t)
	master.finish(t)
}

// Executors know HOST:PORT of their agent, and speak HTTP.
func TestExecutorsOfAnAgentWithHTTPS(t *testing.T) {
	ca := newAuthority(t)
	s := startLocal(t, "--tls-cert", ca.server(t, "127.0.0.1"))
	l := subscribeAs(t, mesosv1.Client{URL: s.master, HTTP: ca.client()})
	l.runOn(t, executorOfTest(t))
	s.end(t, syscall.SIGTERM)
}

// Flags that do not fit are refused at the start.
func TestFlagsOfTLS(t *testing.T) {
	ca, dir := newAuthority(t), t.TempDir()
	no := filepath.Join(dir, "no.pem")
	require.NoError(t, os.WriteFile(no, []byte("x"), 0o600))
	for args, want := range map[string]string{
		"local --tls-key " + ca.ca():                                    "--tls-key needs --tls-cert",
		"local --tls-cert /no/file":                                     "--tls-cert, --tls-key: /no/file with /no/file: open /no/file: no such file",
		"local --tls-key -----BEGIN-a-key --tls-cert x":                 "--tls-key: want names of files, not their content\n",
		"local --tls-cert " + no:                                        "failed to find any PEM data",
		"run --tls-ca " + no + " true":                                  "--tls-ca is for a --master that begins with https://",
		"run --tls-ca " + no + " --master https://127.0.0.1:1 true":     "has no certificate in PEM",
		"agent --work-dir x --master http://127.0.0.1:1 --tls-ca " + no: "--tls-ca is for a --master that begins with https://",
	} {
		var told bytes.Buffer
		require.Equal(t, cli.ExitUsage, run(strings.Fields(args), nil, io.Discard, &told), args)
		require.Contains(t, told.String(), want)
	}
}
