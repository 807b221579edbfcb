package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"go.etcd.io/etcd/client/pkg/v3/tlsutil"

	"github.com/proffer-go/proffer/internal/base/pemfile"
)

// This file reads the files of --etcd-cacert, --etcd-cert and --etcd-key.

const memberNeedsPlainPEM = "a member of etcd reads this itself, and needs plain PEM; save it as UTF-8 without a byte order mark"

// clientTLS returns the settings for connections to etcd. It reads the certificate at each handshake, so a renewal needs no restart.
func (o *options) clientTLS() (cfg *tls.Config, err error) {
	cfg = &tls.Config{}
	if o.tls.TrustedCAFile != "" {
		if cfg.RootCAs, err = pemfile.ReadAuthorities(o.tls.TrustedCAFile); err != nil {
			return nil, fmt.Errorf("--etcd-cacert: %w", err)
		}
	}
	if o.tls.Empty() {
		return cfg, nil
	}

	if _, err := o.ownCertificate(); err != nil {
		return nil, err
	}
	cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return o.ownCertificate() }
	return cfg, nil
}

func (o *options) ownCertificate() (*tls.Certificate, error) {
	if o.tls.CertFile == "" || o.tls.KeyFile == "" {
		return nil, errors.New("--etcd-cert and --etcd-key need each other")
	}

	pair, err := pemfile.ReadKeyPair(o.tls.CertFile, o.tls.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("--etcd-cert %s with --etcd-key %s: %w", o.tls.CertFile, o.tls.KeyFile, err)
	}
	return &pair, nil
}

// checkMemberTLS returns an error if a member could not use the files. etcd's server takes only their names. It skips a block behind a
// byte order mark, and then refuses all peers without naming the cause.
func (o *options) checkMemberTLS() error {
	if _, err := o.clientTLS(); err != nil {
		return err
	}

	if _, err := tlsutil.NewCert(o.tls.CertFile, o.tls.KeyFile, nil); err != nil {
		return fmt.Errorf("--etcd-cert %s or --etcd-key %s: %s", o.tls.CertFile, o.tls.KeyFile, memberNeedsPlainPEM)
	}

	authorities, err := tlsutil.NewCertPool([]string{o.tls.TrustedCAFile})
	if err != nil {
		return fmt.Errorf("--etcd-cacert %s: %w", o.tls.TrustedCAFile, err)
	}
	if authorities.Equal(x509.NewCertPool()) {
		return fmt.Errorf("--etcd-cacert %s: %s", o.tls.TrustedCAFile, memberNeedsPlainPEM)
	}
	return nil
}
