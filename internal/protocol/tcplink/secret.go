package tcplink

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"strings"
	"time"
)

// Processes of different releases must agree on these names.
const (
	secretAuthority = "proffer secret authority 1"
	secretPrincipal = "proffer"
)

const minSecret = 26 // the length of rand.Text

// SecretTLS returns settings for both ends of a connection. Each secret stands for a certificate authority. The first one signs a
// certificate for a new random key, and all are trusted.
func SecretTLS(secret string, alsoTrusted ...string) (*tls.Config, error) {
	authority, authorityKey, err := authorityOf(secret)
	if err != nil {
		return nil, err
	}

	trusted := x509.NewCertPool()
	trusted.AddCert(authority)
	for _, other := range alsoTrusted {
		otherAuthority, _, err := authorityOf(other)
		if err != nil {
			return nil, fmt.Errorf("alsoTrusted: %w", err)
		}
		trusted.AddCert(otherAuthority)
	}

	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}

	template := lasting(secretPrincipal)
	template.DNSNames = []string{secretPrincipal}
	own, err := x509.CreateCertificate(rand.Reader, template, authority, public, authorityKey)
	if err != nil {
		return nil, err
	}

	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{{Certificate: [][]byte{own}, PrivateKey: key}},
		ServerName:   secretPrincipal,
		RootCAs:      trusted,
		ClientCAs:    trusted,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	}, nil
}

// isOfSecret reports whether settings come from SecretTLS. It only chooses the text of an error.
func isOfSecret(secure *tls.Config) bool {
	if secure == nil || len(secure.Certificates) == 0 || len(secure.Certificates[0].Certificate) == 0 {
		return false
	}

	own, err := x509.ParseCertificate(secure.Certificates[0].Certificate[0])
	return err == nil && own.Issuer.CommonName == secretAuthority
}

// authorityOf derives a certificate authority. Equal secrets give equal keys, in every release.
func authorityOf(secret string) (*x509.Certificate, ed25519.PrivateKey, error) {
	secret = strings.TrimSpace(secret)
	if len(secret) < minSecret {
		return nil, nil, fmt.Errorf("the secret needs at least %d characters; make one with: openssl rand -hex 16", minSecret)
	}

	seed, err := hkdf.Key(sha256.New, []byte(secret), nil, secretAuthority, ed25519.SeedSize)
	if err != nil {
		return nil, nil, err
	}
	key := ed25519.NewKeyFromSeed(seed)

	template := lasting(secretAuthority)
	template.IsCA = true
	template.KeyUsage = x509.KeyUsageCertSign
	encoded, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, nil, err
	}

	authority, err := x509.ParseCertificate(encoded)
	return authority, key, err
}

// lasting returns the template of a certificate that is valid whatever the clocks say.
func lasting(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		NotBefore:             time.Unix(0, 0),
		NotAfter:              time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC),
		BasicConstraintsValid: true,
	}
}
