//go:build unix

package released_test

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/setup"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
)

// addKeys writes the keys of a folder in the forms of commit 8f45c7d. A repository should hold no private key.
func addKeys(t *testing.T, dir string, now time.Time) {
	write := func(name, kind string, der []byte, err error) {
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(dir+"/"+name, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	write("ca-key.pem", "PRIVATE KEY", der, err)
	ca := &x509.Certificate{Subject: pkix.Name{CommonName: "Proffer ca SUYDPL73"}, NotBefore: now, NotAfter: now.AddDate(30, 0, 0),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign}
	der, err = x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key)
	write("ca.pem", "CERTIFICATE", der, err)
	der, err = x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	write("ticket-key.pem", "PRIVATE KEY", der, err)
}

// A folder of proffer init of a release takes another agent. It keeps its keys, its admins, its users and their passwords.
func TestFolderOfInitGoesOn(t *testing.T) {
	for _, commit := range []string{"8f45c7d", "615db3b6"} {
		t.Run(commit, func(t *testing.T) { addAgentToFolder(t, commit) })
	}
}

func addAgentToFolder(t *testing.T, commit string) {
	dir, now := unpackedFile(t, commit+"/init.tar.gz")+"/lab", time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	addKeys(t, dir, now)
	read := func(name string) string {
		text, err := os.ReadFile(dir + "/" + name)
		require.NoError(t, err)
		return string(text)
	}
	keys := read("ca.pem") + read("ticket-key.pem")
	login, err := setup.ReadLogin(dir + "/users/ann")
	require.NoError(t, err)
	require.Equal(t, "https://head.example.org:5050", login.Masters)
	agent := strings.Fields(read("machines/gpu1/agent-password"))
	passwordsHold := func() {
		accounts, err := setup.ParseAccounts([]byte(read("machines/head.example.org/master-users")))
		require.NoError(t, err)
		require.Contains(t, accounts, daemon.Account{Principal: "ann", SHA256: sha256.Sum256([]byte(login.Password)), Roles: []role.Name{"ml"}})
		require.Contains(t, accounts, daemon.Account{Principal: agent[0], SHA256: sha256.Sum256([]byte(agent[1])), Agent: true})
	}
	passwordsHold()

	done, err := setup.Init(dir, setup.Options{Agents: []setup.Address{{Host: "gpu2", Port: setup.AgentPort}}}, now)
	require.NoError(t, err)
	require.Empty(t, done.Warnings)
	require.Equal(t, []string{"head.example.org", "gpu1", "gpu2"}, done.Machines)
	require.Equal(t, keys, read("machines/gpu2/ca.pem")+read("machines/head.example.org/master-ticket-key.pem"))
	passwordsHold()
	for _, machine := range done.Machines {
		require.Equal(t, "ops\n", read("machines/"+machine+"/admins"))
	}
	users, _, err := setup.Users(dir)
	require.NoError(t, err)
	require.Len(t, users, 2)
	require.Equal(t, []bool{true, false}, []bool{users[0].Admin, users[1].Admin})
}
