package pemfile_test

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/pemfile"
)

func newPair(t *testing.T) (cert, key string) {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)

	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	certDER, err := x509.CreateCertificate(nil, template, template, public, private)
	require.NoError(t, err)

	keyDER, err := x509.MarshalPKCS8PrivateKey(private)
	require.NoError(t, err)

	return encode(pem.Block{Type: "CERTIFICATE", Bytes: certDER}), encode(pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
}

func encode(block pem.Block) string { return string(pem.EncodeToMemory(&block)) }

func write(t *testing.T, text string) string {
	file := filepath.Join(t.TempDir(), "file.pem")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func asPowerShell(text string) string {
	var wide []byte
	for _, unit := range utf16.Encode([]rune("\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n"))) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	return string(wide)
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	cert, key := newPair(t)
	want := x509.NewCertPool()
	want.AppendCertsFromPEM([]byte(cert))

	for name, save := range map[string]func(string) string{
		"plain":              func(text string) string { return text },
		"byte order mark":    func(text string) string { return "\uFEFF" + text },
		"UTF-16":             asPowerShell,
		"comment in Latin-1": func(text string) string { return "subject=M\xfcller\n" + text },
	} {
		t.Run(name, func(t *testing.T) {
			_, err := pemfile.ReadKeyPair(write(t, save(cert)), write(t, save(key)))
			require.NoError(t, err)

			pool, err := pemfile.ReadAuthorities(write(t, save(cert)))
			require.NoError(t, err)
			require.True(t, want.Equal(pool))
		})
	}
}

func TestUTF16WithoutAMarkGetsAdvice(t *testing.T) {
	cert, _ := newPair(t)
	_, err := pemfile.ReadAuthorities(write(t, asPowerShell(cert)[2:]))
	require.ErrorContains(t, err, "save the text as UTF-8")
}

func TestJoinedFilesLoseNoBlock(t *testing.T) {
	cert, key := newPair(t)
	other, _ := newPair(t)
	joined := write(t, "\uFEFF"+cert+"\uFEFF"+other+"\uFEFF"+key)

	pair, err := pemfile.ReadKeyPair(joined, joined)
	require.NoError(t, err)
	require.Len(t, pair.Certificate, 2)
}

func TestErrorsNameTheCause(t *testing.T) {
	cert, key := newPair(t)
	_, otherKey := newPair(t)
	sealed := []byte("needs a password")

	for text, want := range map[string]string{
		encode(pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: sealed}):                                                   "remove its password",
		encode(pem.Block{Type: "RSA PRIVATE KEY", Bytes: sealed, Headers: map[string]string{"Proc-Type": "4,ENCRYPTED"}}): "remove its password",
		"No longer ENCRYPTED\n" + otherKey: "does not match",
	} {
		_, err := pemfile.ReadKeyPair(write(t, cert), write(t, text))
		require.ErrorContains(t, err, want)
	}

	_, err := pemfile.ReadAuthorities(write(t, key))
	require.ErrorContains(t, err, "has no certificate in PEM")

	_, err = pemfile.ReadKeyPair(write(t, cert), filepath.Join(t.TempDir(), "missing.pem"))
	require.ErrorIs(t, err, fs.ErrNotExist)
}
