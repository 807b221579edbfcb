package tcplink

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// ofOwnAuthority returns settings with a certificate that no secret has signed.
func ofOwnAuthority(t *testing.T) *tls.Config {
	public, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	own, err := x509.CreateCertificate(rand.Reader, lasting("a"), lasting("a"), public, key)
	require.NoError(t, err)

	return &tls.Config{ServerName: secretPrincipal, Certificates: []tls.Certificate{{Certificate: [][]byte{own}, PrivateKey: key}}}
}

// lines gets the lines of a log.
type lines chan string

func (l lines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func serveLogged(t *testing.T, listener net.Listener, secure *tls.Config) lines {
	secure, err := mutual(secure)
	require.NoError(t, err)

	logged := make(lines, 10_000)
	serve(t, &Server{Listener: listener, Log: slog.New(slog.NewTextHandler(logged, nil)), secure: secure})
	return logged
}

// refusal returns what a client makes of a failed handshake.
func refusal(port pipes, secure *tls.Config) error {
	conn := port.dial()
	defer conn.Close()

	_, err := tls.Client(conn, secure).Read(make([]byte, 1))
	return dialer{secure: secure}.explain(err)
}

var errDenied = errors.New("permission denied")

type brokenKey struct{ crypto.Signer }

func (brokenKey) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) { return nil, errDenied }

func TestTheServerLogsItsOwnFaultsOnceAMinute(t *testing.T) {
	good := ofSecret(t, oldSecret)
	loading := func(err error) *tls.Config {
		return &tls.Config{ClientCAs: good.ClientCAs, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return nil, err }}
	}
	choosing := func(chosen *tls.Config, err error) *tls.Config {
		return &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return chosen, err }}
	}

	cannotSign := ofSecret(t, oldSecret)
	own := &cannotSign.Certificates[0]
	own.PrivateKey = brokenKey{own.PrivateKey.(crypto.Signer)}

	checksConnection := good.Clone()
	checksConnection.VerifyConnection = func(tls.ConnectionState) error { return errDenied }
	checksPeer := good.Clone()
	checksPeer.VerifyPeerCertificate = func([][]byte, [][]*x509.Certificate) error { return errDenied }

	for _, c := range []struct {
		server *tls.Config
		cause  string
	}{
		{loading(errDenied), "permission denied"},
		{loading(nil), "no certificate"},
		{choosing(nil, errDenied), "permission denied"},
		{choosing(loading(errDenied), nil), "permission denied"},
		{choosing(&tls.Config{Certificates: good.Certificates}, nil), "no ClientCAs"},
		{choosing(nil, nil), "no ClientCAs"},
		{cannotSign, "permission denied"},
		{checksConnection, "VerifyConnection: permission denied"},
		{choosing(checksConnection, nil), "VerifyConnection: permission denied"},
		{checksPeer, "VerifyPeerCertificate: permission denied"},
	} {
		synctest.Test(t, func(t *testing.T) {
			port := make(pipes)
			logged := serveLogged(t, port, c.server)

			for range 4 {
				require.ErrorContains(t, refusal(port, good), "its log has the cause", c.cause)
				time.Sleep(25 * time.Second)
			}
			require.Len(t, logged, 2, c.cause)
			require.Contains(t, <-logged, c.cause)
		})
	}
}

func TestStrangersAreNotLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := ofSecret(t, oldSecret)
		server.VerifyConnection = func(tls.ConnectionState) error { return errDenied }

		port := make(pipes)
		logged := serveLogged(t, port, server)

		port.dial().Close()
		_, _ = port.dial().Write([]byte("GET / HTTP/1.1\r\n\r\n"))
		require.ErrorContains(t, refusal(port, ofSecret(t, newSecret, oldSecret)), "another secret")

		time.Sleep(time.Minute)
		require.Empty(t, logged)
	})
}

// A fullPort fails while the process has too many open files.
type fullPort struct {
	pipes
	isFull atomic.Bool
}

func (p *fullPort) Accept() (net.Conn, error) {
	if p.isFull.Load() {
		return nil, errors.New("too many open files")
	}
	return p.pipes.Accept()
}

func TestErrorsOfThePortAreLoggedButNotItsEnd(t *testing.T) {
	var logged lines
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { require.Empty(t, logged) })

		port := &fullPort{pipes: make(pipes)}
		port.isFull.Store(true)
		logged = serveLogged(t, port, nil)

		time.Sleep(90 * time.Second)
		port.isFull.Store(false)
		time.Sleep(time.Hour)

		require.Len(t, logged, 2)
		for range 2 {
			require.Contains(t, <-logged, "too many open files")
		}
	})
}

func TestGetClientCertificateGetsARealRequest(t *testing.T) {
	principalFrom := func(get func(*tls.CertificateRequestInfo) (*tls.Certificate, error)) (string, error) {
		_, principal, err := Client("localhost:1", &tls.Config{GetClientCertificate: get}) // it does not dial
		return principal, err
	}

	synctest.Test(t, func(t *testing.T) {
		own := &named(t, "ann").Certificates[0]
		principal, err := principalFrom(func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return own, errors.Join(request.Context().Err(), request.SupportsCertificate(own))
		})
		require.NoError(t, err)
		require.Equal(t, "ann", principal)

		_, err = principalFrom(func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, errDenied })
		require.ErrorIs(t, err, errDenied)

		_, err = principalFrom(func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return nil, nil })
		require.ErrorContains(t, err, "no certificate")

		_, err = principalFrom(func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			<-request.Context().Done()
			return nil, request.Context().Err()
		})
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}
