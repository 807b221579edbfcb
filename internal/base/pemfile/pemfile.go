// Package pemfile reads certificates and keys in PEM, also as editors and shells on Windows save them. Its errors quote no content.
package pemfile

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"

	"github.com/proffer-go/proffer/internal/base/usertext"
)

var errEncrypted = errors.New("the key is encrypted; remove its password with: openssl pkey -in FILE -out NEWFILE")

// Decode returns the content of a file in the form that encoding/pem needs: without byte order marks, and not in UTF-16.
func Decode(content []byte) []byte {
	if text, err := usertext.Decode(content); err == nil { // else the text around the blocks may have any encoding
		content = text
	}

	return bytes.ReplaceAll(content, []byte("\uFEFF"), nil) // files that were joined have one mark each
}

// Read returns the decoded content of a file.
func Read(file string) ([]byte, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	text := Decode(content)
	if bytes.Contains(text, []byte("B\x00E\x00G\x00I\x00N")) {
		return nil, fmt.Errorf("%s is UTF-16 without a byte order mark: %w", file, usertext.ErrEncoding)
	}
	return text, nil
}

// ReadAuthorities reads a file with the certificates of one or more authorities.
func ReadAuthorities(file string) (*x509.CertPool, error) {
	text, err := Read(file)
	if err != nil {
		return nil, err
	}

	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate in PEM, which begins with -----BEGIN CERTIFICATE-----", file)
	}
	return pool, nil
}

// ReadKeyPair reads a certificate and its private key. Both may be in one file.
func ReadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	certText, err := Read(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}

	keyText, err := Read(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}

	pair, err := tls.X509KeyPair(certText, keyText)
	if err != nil && CheckUnencrypted(keyText) != nil {
		return pair, errEncrypted
	}
	return pair, err
}

// CheckUnencrypted returns an error with advice if a decoded text has a key that needs a password.
func CheckUnencrypted(text []byte) error {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		isTraditional := block.Headers["Proc-Type"] == "4,ENCRYPTED" // OpenSSL's format before PKCS #8
		if isTraditional || block.Type == "ENCRYPTED PRIVATE KEY" {
			return errEncrypted
		}
	}
	return nil
}
