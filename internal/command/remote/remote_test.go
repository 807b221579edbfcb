//go:build unix

package remote

import (
	"bytes"
	"encoding/pem"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Commands that talk to a master read three variables. Flags override them, and a variable that does not apply is no error.
func TestVariablesOfClients(t *testing.T) {
	credentials := filepath.Join(t.TempDir(), "credentials")
	require.NoError(t, os.WriteFile(credentials, []byte("ann a\n"), 0o600))
	t.Setenv("PROFFER_CREDENTIALS", credentials)
	t.Setenv("PROFFER_TLS_CA", authorityFile(t))
	t.Setenv("PROFFER_MASTER", "")
	t.Setenv("HOME", t.TempDir())

	read := func(without string, args ...string) (r Cluster) {
		t.Helper()
		var told bytes.Buffer
		c := cli.Command{Name: "x", Flags: func(f *cli.Flags) (_, run cli.Action) {
			check := r.Flags(f, without)
			return nil, func(*cli.Call) error { return check() }
		}}
		require.Zero(t, cli.Run([]cli.Command{c}, cli.Call{Args: append([]string{"x"}, args...), Stderr: &told}), told.String())
		return r
	}
	require.Zero(t, read("start a cluster"))
	require.Equal(t, Cluster{Masters: []string{"http://127.0.0.1:5050"}, Credential: mesosv1.Credential{Principal: "ann", Secret: "a"}}, read(""))

	t.Setenv("PROFFER_MASTER", "https://a:1/, https://b:2")
	r := read("start a cluster")
	require.Equal(t, "https://a:1,https://b:2", r.Client().URL)
	require.Equal(t, "ann", r.Client().User)
	require.NotNil(t, r.TLS.RootCAs)
	require.Equal(t, Cluster{Masters: []string{"http://c:3"}}, read("", "--master", "c:3", "--credentials="))
	require.Zero(t, read("start a cluster", "--master="))
}

// authorityFile returns a file with a certificate in PEM.
func authorityFile(t *testing.T) string {
	server := httptest.NewTLSServer(nil)
	defer server.Close()

	file := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	return file
}

func TestAuthoritiesWithByteOrderMark(t *testing.T) {
	file := authorityFile(t)
	want, err := ReadAuthorities(file)
	require.NoError(t, err)

	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, append([]byte("\uFEFF"), text...), 0o600))

	got, err := ReadAuthorities(file)
	require.NoError(t, err)
	require.True(t, want.Equal(got))
}
