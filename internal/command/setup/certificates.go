package setup

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"time"

	"github.com/proffer-go/proffer/internal/base/pemfile"
)

const (
	day             = 24 * time.Hour
	authorityLife   = 30 * 365 * day // every user's file has the authority, so it is hard to replace
	certificateLife = 2 * 365 * day  // macOS refuses more than 825 days
	clockSlack      = day            // a certificate must be valid on machines whose clocks are behind
)

// authority signs certificates.
type authority struct {
	text []byte // its certificate
	tls.Certificate
}

// encode returns one block of PEM. err is the error of making der.
func (f *folder) encode(kind string, der []byte, err error) []byte {
	f.fail(err)
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// key returns the private key in a file, and makes the file if it is missing. The key is nil after an error.
func (f *folder) key(name string, generate func() (crypto.Signer, error)) (text []byte, key crypto.Signer) {
	text = f.secret(name, func() []byte {
		key, err := generate()
		f.fail(err)
		der, err := x509.MarshalPKCS8PrivateKey(key)
		return f.encode("PRIVATE KEY", der, err)
	})

	text = pemfile.Decode(text)
	if err := pemfile.CheckUnencrypted(text); err != nil {
		f.fail(fmt.Errorf("%s: %w", f.path(name), err))
		return text, nil
	}

	if block, _ := pem.Decode(text); block != nil {
		parsed, _ := x509.ParsePKCS8PrivateKey(block.Bytes) // nil after an error
		key, _ = parsed.(crypto.Signer)
	}
	if key == nil {
		f.fail(fmt.Errorf("%s has no private key in the form PKCS #8; put the right file back", f.path(name)))
	}
	return text, key
}

// readCertificate returns nil if the file is missing.
func (f *folder) readCertificate(name string) []byte {
	content := f.read(name)
	if len(content) == 0 {
		return content
	}
	return pemfile.Decode(content)
}

// newTLSKey makes a kind of key that all browsers accept.
func newTLSKey() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

// keep fails if a file of a finished folder is missing. A new key would lock out every machine and user.
func (f *folder) keep(name string) {
	if f.finished && f.read(name) == nil {
		f.fail(fmt.Errorf("%s is missing; put it back, or make a new folder", f.path(name)))
	}
}

// authority returns the authority in NAME.pem and NAME-key.pem. It makes one for a new folder.
func (f *folder) authority(name string) *authority {
	f.keep(name + "-key.pem")
	f.keep(name + ".pem")
	keyText, key := f.key(name+"-key.pem", newTLSKey)
	a := &authority{text: f.readCertificate(name + ".pem")}
	if f.failed != nil {
		return a
	}
	if a.text == nil {
		own := &x509.Certificate{Subject: pkix.Name{CommonName: "Proffer " + name + " " + rand.Text()[:8]},
			NotBefore: f.now.Add(-clockSlack), NotAfter: f.now.Add(authorityLife),
			IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign}
		der, err := x509.CreateCertificate(rand.Reader, own, own, key.Public(), key)
		a.text = f.encode("CERTIFICATE", der, err)
		f.write(name+".pem", a.text, public)
	}
	var err error
	if a.Certificate, err = tls.X509KeyPair(a.text, keyText); err != nil {
		f.fail(fmt.Errorf("%s: %w", f.path(name+".pem"), err))
	}
	return a
}

// certify plans NAME.pem and NAME-key.pem of a machine. A renewal keeps the key, so a daemon never meets a half-copied pair.
func (f *folder) certify(by *authority, host, name string, renew bool) {
	if f.failed != nil {
		return
	}
	file, keyFile := onMachine(host, name+".pem"), onMachine(host, name+"-key.pem")
	old := f.readCertificate(file)
	if old != nil && !by.hasSigned(old) {
		f.warn("%s was edited, so it stays and is not renewed. Remove it to get a new one", f.path(file))
		return
	}
	keyText, key := f.key(keyFile, newTLSKey)
	if f.failed != nil {
		return
	}
	pair, err := tls.X509KeyPair(old, keyText)
	c := pair.Leaf
	if err != nil || renew || c.NotAfter.Sub(f.now) < certificateLife/2 {
		c = f.template(host, name == "master-etcd")
		der, err := x509.CreateCertificate(rand.Reader, c, by.Leaf, key.Public(), by.PrivateKey)
		f.write(file, f.encode("CERTIFICATE", der, err), public)
	}
	if f.Expires.IsZero() || c.NotAfter.Before(f.Expires) {
		f.Expires = c.NotAfter
	}
}

// hasSigned reports whether a text has one certificate of a, and nothing else.
func (a *authority) hasSigned(text []byte) bool {
	block, _ := pem.Decode(text)
	if block == nil || string(pem.EncodeToMemory(block)) != string(text) {
		return false
	}
	c, err := x509.ParseCertificate(block.Bytes)
	return err == nil && c.CheckSignatureFrom(a.Leaf) == nil
}

// template describes the certificate of a machine. Members of etcd also show theirs as clients.
func (f *folder) template(host string, etcd bool) *x509.Certificate {
	c := &x509.Certificate{Subject: pkix.Name{CommonName: host[:min(len(host), 64)]},
		NotBefore: f.now.Add(-clockSlack), NotAfter: f.now.Add(certificateLife),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	ip := net.ParseIP(host)
	if ip == nil {
		c.DNSNames = []string{host}
	} else {
		c.IPAddresses = []net.IP{ip}
	}
	if etcd {
		c.ExtKeyUsage = append(c.ExtKeyUsage, x509.ExtKeyUsageClientAuth)
	}
	if etcd && ip.IsLoopback() { // etcd checks the address that a connection comes from
		c.IPAddresses = append(c.IPAddresses, net.IPv4(127, 0, 0, 1))
	}
	return c
}

// ticketKeys returns the texts of the key that signs tickets, and of its public key.
func (f *folder) ticketKeys() (key, issuer []byte) {
	f.keep("ticket-key.pem")
	key, signer := f.key("ticket-key.pem", func() (crypto.Signer, error) {
		_, key, err := ed25519.GenerateKey(nil)
		return key, err
	})
	if signer == nil {
		return nil, nil
	}
	der, err := x509.MarshalPKIXPublicKey(signer.Public())
	return key, f.encode("PUBLIC KEY", der, err)
}
