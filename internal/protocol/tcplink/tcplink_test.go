package tcplink

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/stream"
)

const (
	oldSecret = "0123456789abcdef0123456789abcdef"
	newSecret = "fedcba9876543210fedcba9876543210"
)

func ofSecret(t *testing.T, secret string, others ...string) *tls.Config {
	secure, err := SecretTLS(secret, others...)
	require.NoError(t, err)
	return secure
}

// Never change these answers: processes of different releases must trust each other. The key was computed with Python's hmac and OpenSSL.
func TestTheDerivationStays(t *testing.T) {
	authority, _, err := authorityOf(" " + oldSecret + "\n")
	require.NoError(t, err)
	require.Equal(t, "4d7fd37825e9393875e54081982df01938610fb8a90585fa3a22377d1c22909d", fmt.Sprintf("%x", authority.PublicKey))
	require.Equal(t, "0%1#0!\x06\x03U\x04\x03\x13\x1aproffer secret authority 1", string(authority.RawSubject))

	secure := ofSecret(t, oldSecret)
	require.Equal(t, "proffer", secure.ServerName)
	require.False(t, secure.InsecureSkipVerify)

	own, err := x509.ParseCertificate(secure.Certificates[0].Certificate[0])
	require.NoError(t, err)
	require.NoError(t, own.CheckSignatureFrom(authority))
}

// named returns settings with the authority of oldSecret, and a certificate with these names.
func named(t *testing.T, commonName string, dnsNames ...string) *tls.Config {
	authority, authorityKey, err := authorityOf(oldSecret)
	require.NoError(t, err)
	public, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)

	template := lasting(commonName)
	template.DNSNames = dnsNames
	own, err := x509.CreateCertificate(rand.Reader, template, authority, public, authorityKey)
	require.NoError(t, err)

	secure := ofSecret(t, oldSecret)
	secure.Certificates = []tls.Certificate{{Certificate: [][]byte{own}, PrivateKey: key}}
	return secure
}

// events has a line for each link of a node that begins or ends.
type events chan string

func (e events) Up(_ msg.Link, _ msg.Node, principal string) { e <- "up as " + principal }
func (e events) Down(_ msg.Link, cause error)                { e <- fmt.Sprint("down: ", cause) }
func (events) Deliver(msg.Envelope)                          {}

// serve runs a server with the node "master" until the test ends.
func serve(t *testing.T, s *Server) events {
	links := stream.New(nil)
	seen := make(events, 10)
	port, err := links.Open(t.Context(), "master", seen)
	require.NoError(t, err)

	var serving sync.WaitGroup
	serving.Go(func() { s.Serve(t.Context(), links) })
	t.Cleanup(func() {
		serving.Wait()
		port.Close()
	})
	return seen
}

func dialMaster(t *testing.T, links *stream.Transport, self msg.Node) events {
	seen := make(events, 10)
	port, err := links.Open(t.Context(), self, seen)
	require.NoError(t, err)
	t.Cleanup(func() { port.Close() })

	_, err = port.Dial("master")
	require.NoError(t, err)
	return seen
}

func TestWhoIsAdmitted(t *testing.T) {
	old := ofSecret(t, oldSecret)

	anonymous := old.Clone()
	anonymous.Certificates = nil

	lax := old.Clone()
	lax.ClientAuth = tls.NoClientCert

	choosesLax := old.Clone()
	choosesLax.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return lax, nil }

	choosing := func(chosen *tls.Config) *tls.Config {
		return &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return chosen, nil }}
	}

	choosesNothing := lax.Clone()
	choosesNothing.GetConfigForClient = choosing(nil).GetConfigForClient

	ofStranger := ofOwnAuthority(t) // with the ServerName of a secret
	ofStranger.RootCAs = old.RootCAs

	inYear := func(year int) *tls.Config {
		secure := old.Clone()
		secure.Time = func() time.Time { return time.Date(year, time.January, 1, 0, 0, 0, 0, time.UTC) }
		return secure
	}

	for name, c := range map[string]struct {
		server, client *tls.Config
		node           msg.Node
		want           string
	}{
		"plain text":          {nil, nil, "a", "up as $"},
		"change, step 1":      {old, ofSecret(t, oldSecret, newSecret), "proffer", "up as proffer"},
		"change, step 2":      {ofSecret(t, oldSecret, newSecret), ofSecret(t, newSecret, oldSecret), "proffer", "up as proffer"},
		"change, step 3":      {ofSecret(t, newSecret, oldSecret), ofSecret(t, newSecret), "proffer", "up as proffer"},
		"wrong clocks":        {inYear(1970), inYear(2200), "proffer", "up as proffer"},
		"another secret":      {old, ofSecret(t, newSecret), "proffer", "another secret"},
		"a skipped step":      {old, ofSecret(t, newSecret, oldSecret), "proffer", "another secret"},
		"no TLS at the peer":  {old, nil, "a", "both sides or neither"},
		"no TLS at the port":  {nil, old, "a", "both sides or neither"},
		"a lax server":        {lax, anonymous, "a", "certificate required"},
		"a lax choice":        {choosesLax, anonymous, "a", "certificate required"},
		"only a choice":       {choosing(lax), old, "proffer", "up as proffer"},
		"only a lax choice":   {choosing(lax), anonymous, "a", "certificate required"},
		"no choice":           {choosesNothing, old, "proffer", "up as proffer"},
		"no choice, and lax":  {choosesNothing, anonymous, "a", "certificate required"},
		"another authority":   {choosing(lax), ofStranger, "a", "against its ClientCAs"},
		"a common name":       {old, named(t, "ann", "bob"), "ann/1", "up as ann"},
		"a DNS name":          {old, named(t, "", "bob"), "bob", "up as bob"},
		"no name":             {old, named(t, ""), "a", "^down"},
		"the node of another": {old, named(t, "ann"), "bob", "does not belong"},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Listen("127.0.0.1:0", c.server)
			require.NoError(t, err)
			atServer := serve(t, s)

			d := dialer{address: s.Addr().String(), secure: c.client}
			got := <-dialMaster(t, stream.New(d.dial), c.node)
			if got == "up as " {
				got = <-atServer
			}
			require.Regexp(t, c.want, got)
		})
	}
}

func TestBadSettingsNameTheirCure(t *testing.T) {
	refused := func(cure, address string, secure *tls.Config) {
		_, _, err := Client(address, secure) // it does not dial
		require.ErrorContains(t, err, cure)
	}
	refused("HOST:PORT", "localhost", nil)
	refused("HOST:PORT", "localhost:", nil)
	refused("HOST:PORT", "localhost:70000", nil)
	refused("needs TLS", ":1", nil)
	refused("set Certificates", "localhost:1", new(tls.Config))
	refused("a common name", "localhost:1", named(t, ""))
	refused("without a slash", "localhost:1", named(t, "ann/x"))

	_, err := Listen("127.0.0.1:0", &tls.Config{ClientCAs: x509.NewCertPool()})
	require.ErrorContains(t, err, "set Certificates")

	_, err = SecretTLS("short")
	require.ErrorContains(t, err, "openssl rand")
	_, err = SecretTLS(oldSecret, "")
	require.ErrorContains(t, err, "alsoTrusted")
}

// pipes is a listener for virtual time.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return nil }

func (p pipes) Close() error {
	close(p)
	return nil
}

func (p pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) dial() net.Conn {
	here, there := net.Pipe()
	p <- there
	return here
}

func TestIdleConnectionsAreBoundedAndDisturbNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		secure := ofSecret(t, oldSecret)
		listener := make(pipes)
		serve(t, &Server{Listener: listener, secure: secure})

		client := stream.New(func(context.Context, msg.Node) (stream.Stream, error) {
			return stream.Framed(tls.Client(listener.dial(), secure)), nil
		})
		early := dialMaster(t, client, "proffer/early")
		require.Contains(t, <-early, "up as")

		began := time.Now()
		var open atomic.Int64
		for range maxHandshakes + 50 {
			idle := listener.dial()
			open.Add(1)
			go func() {
				_, _ = io.ReadAll(idle)
				open.Add(-1)
			}()
		}
		synctest.Wait()
		require.EqualValues(t, maxHandshakes, open.Load())

		late := dialMaster(t, client, "proffer/late")
		require.Contains(t, <-late, "up as")
		require.Equal(t, crowdedTimeout, time.Since(began))

		time.Sleep(handshakeTimeout + time.Second)
		require.Zero(t, open.Load())
		require.Empty(t, early)
		require.Empty(t, late)

		listener.dial() // the end of the server closes it
	})
}
