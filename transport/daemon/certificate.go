package daemon

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/base/pemfile"
)

// certificate is a server's TLS certificate. It is read again when its files change, so a renewal needs no restart.
type certificate struct {
	certFile, keyFile string
	log               *slog.Logger

	mu     sync.Mutex
	latest [2]version // of the files, as they were last read
	good   *tls.Certificate
}

// version identifies the version of a file.
type version struct {
	modified time.Time
	size     int64
}

// newCertificate returns the certificate of a server, or nil for plain HTTP.
func newCertificate(cfg Server) (*certificate, error) {
	switch {
	case cfg.CertFile == "" && cfg.KeyFile == "":
		return nil, nil
	case cfg.CertFile == "":
		return nil, errors.New("a key needs a certificate")
	case strings.Contains(cfg.CertFile+cfg.KeyFile, "-----BEGIN"):
		return nil, errors.New("want names of files, not their content") // errors must not show a key
	}
	c := &certificate{certFile: cfg.CertFile, keyFile: cmp.Or(cfg.KeyFile, cfg.CertFile), log: cfg.Log}
	return c, c.read()
}

// read reads the files if they have changed. After an error the previous certificate stays in use.
func (c *certificate) read() error {
	var now [2]version
	for i, name := range []string{c.certFile, c.keyFile} {
		if info, err := os.Stat(name); err == nil { // else reading it tells why not
			now[i] = version{info.ModTime(), info.Size()}
		}
	}
	if now == c.latest && c.good != nil {
		return nil
	}
	c.latest = now
	pair, err := pemfile.ReadKeyPair(c.certFile, c.keyFile)
	if err != nil {
		return fmt.Errorf("%s with %s: %w", c.certFile, c.keyFile, err)
	}
	if c.good != nil && !c.good.Leaf.Equal(pair.Leaf) {
		c.log.Info("certificate renewed", "file", c.certFile, "expires", pair.Leaf.NotAfter)
	}
	if c.good != nil && time.Now().After(pair.Leaf.NotAfter) { // warnOfExpiry logs the first one
		c.log.Error(expiredText, "file", c.certFile, "expired", pair.Leaf.NotAfter)
	}
	c.good = &pair
	return nil
}

// current returns the latest valid certificate.
func (c *certificate) current() *tls.Certificate {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.read(); err != nil {
		c.log.Error("the new certificate cannot be used; the former one stays", "cause", err)
	}
	return c.good
}

// has reports whether the certificate is for a host.
func (c *certificate) has(host string) bool { return c.current().Leaf.VerifyHostname(host) == nil }

// config returns the TLS configuration for servers. It allows only HTTP/1.1, because links between nodes are upgrades of it.
func (c *certificate) config() *tls.Config {
	return &tls.Config{NextProtos: []string{"http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.current(), nil }}
}

// listen returns a listener for HTTPS, or for plain HTTP if there is no certificate.
func (c *certificate) listen(l net.Listener) net.Listener {
	if c == nil {
		return l
	}
	return tls.NewListener(l, c.config())
}
