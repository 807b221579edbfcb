package main

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func writePEM(t *testing.T, text []byte) string {
	file := filepath.Join(t.TempDir(), "copy.pem")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	return file
}

// withMark returns a copy of a file that begins with a byte order mark.
func withMark(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return writePEM(t, append([]byte("\uFEFF"), text...))
}

func TestMemberNamesTheFileThatItCannotRead(t *testing.T) {
	info, _ := certificates(t, t.TempDir())
	sealed := writePEM(t, pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: []byte("needs a password")}))

	for _, x := range []struct{ authority, cert, key, want string }{
		{withMark(t, info.CertFile), info.CertFile, info.KeyFile, "--etcd-cacert .*without a byte order mark"},
		{info.CertFile, withMark(t, info.CertFile), info.KeyFile, "--etcd-cert .*without a byte order mark"},
		{info.CertFile, info.CertFile, withMark(t, info.KeyFile), "--etcd-key .*without a byte order mark"},
		{info.CertFile, info.CertFile, sealed, "--etcd-key .*remove its password"},
		{info.KeyFile, info.CertFile, info.KeyFile, "--etcd-cacert: .*has no certificate"},
	} {
		o := options{member: "a", cluster: "a=https://127.0.0.1:2380"}
		o.tls.TrustedCAFile, o.tls.CertFile, o.tls.KeyFile = x.authority, x.cert, x.key

		_, _, err := o.memberConfig("data", false)
		require.Error(t, err, x.want)
		require.Regexp(t, x.want, err.Error())
	}
}
