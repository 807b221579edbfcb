package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"
)

// etcd names a bad certificate only in its own log. This file finds the cause for the master's log.

// ownExpired returns an error if the certificate of --etcd-cert has expired.
func (o *options) ownExpired() error {
	pair, err := o.ownCertificate()
	if err != nil || time.Now().Before(pair.Leaf.NotAfter) {
		return nil
	}
	return fmt.Errorf("the certificate of --etcd-cert, %s, expired at %s; renew it", o.tls.CertFile, pair.Leaf.NotAfter.Format(time.RFC3339))
}

// badCertificate returns an error if the connection to a peer has failed because of that peer's certificate.
func badCertificate(name string, failed error) error {
	invalid, is := errors.AsType[x509.CertificateInvalidError](failed)
	switch {
	case is && invalid.Reason == x509.Expired:
		return fmt.Errorf("the certificate of the etcd member %s has expired, or a clock is wrong; renew it: %w", name, failed)
	case errors.As(failed, new(*tls.CertificateVerificationError)):
		return fmt.Errorf("the certificate of the etcd member %s is refused: %w", name, failed)
	}
	return nil
}
