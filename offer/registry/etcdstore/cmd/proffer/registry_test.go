package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.uber.org/zap"
)

// certificates makes a certificate for loopback that is its own authority, and returns the flags that name it.
func certificates(t *testing.T, dir string) (info transport.TLSInfo, flags []string) {
	info, err := transport.SelfCert(zap.NewNop(), dir, []string{"127.0.0.1:0"}, 1, x509.ExtKeyUsageClientAuth)
	require.NoError(t, err)
	return info, []string{"--etcd-cacert", info.CertFile, "--etcd-cert", info.CertFile, "--etcd-key", info.KeyFile}
}

// A master uses an etcd that runs, with TLS and a user. A wrong password is told at once. The files may have byte order marks.
func TestRunningEtcd(t *testing.T) {
	dir := t.TempDir()
	info, flags := certificates(t, filepath.Join(dir, "tls"))
	cfg := embed.NewConfig()
	cfg.Dir, cfg.LogLevel, cfg.UnsafeNoFsync, cfg.ClientTLSInfo = filepath.Join(dir, "etcd"), "fatal", true, info
	cfg.ListenClientUrls, cfg.ListenPeerUrls = []url.URL{{Scheme: "https", Host: "127.0.0.1:0"}}, []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	cfg.BcryptCost = 4 // the least. With the race detector on a busy machine, the default makes a login outlast its timeout
	etcd, err := embed.StartEtcd(cfg)
	require.NoError(t, err)
	defer etcd.Close()
	<-etcd.Server.ReadyNotify()
	admin := v3client.New(etcd.Server)
	for _, user := range []string{"root", "proffer"} {
		_, err = admin.UserAdd(t.Context(), user, "s3cret")
		require.NoError(t, err)
	}
	_, err = admin.UserGrantRole(t.Context(), "root", "root")
	require.NoError(t, err)
	_, err = admin.RoleAdd(t.Context(), "masters")
	require.NoError(t, err)
	_, err = admin.RoleGrantPermission(t.Context(), "masters", "/here/", "/here0", 2) // read and write
	require.NoError(t, err)
	_, err = admin.UserGrantRole(t.Context(), "proffer", "masters")
	require.NoError(t, err)
	_, err = admin.AuthEnable(t.Context())
	require.NoError(t, err)

	master := func(secret, prefix string) *program {
		credentials := filepath.Join(t.TempDir(), "credentials")
		require.NoError(t, os.WriteFile(credentials, []byte("proffer "+secret+"\n"), 0o600))
		return start(t, append(flags, "--listen", "127.0.0.1:0", "--etcd-credentials", credentials,
			"--registry", fmt.Sprintf("etcd://127.0.0.1:1,%s/%s", etcd.Clients[0].Addr(), prefix))...)
	}
	master("s3cret", "here").await(t, "msg=leading")
	master("s3cret", "elsewhere").await(t, "permission denied")
	master("wrong", "here").await(t, "authentication failed")

	flags = []string{"--etcd-cacert", withMark(t, info.CertFile), "--etcd-cert", withMark(t, info.CertFile), "--etcd-key", withMark(t, info.KeyFile)}
	master("s3cret", "here/marked").await(t, "msg=leading")
}

// Masters run etcd themselves, with TLS between them. One loses its disk: etcd is told, and the master joins again with the same flags.
func TestLostDisk(t *testing.T) {
	m := startMasters(t, true)
	leader := m.leader(t, 0)
	lost, other := (leader+1)%3, (leader+2)%3
	m.leader(t, lost)
	m.leader(t, other)
	m.programs[lost].kill()
	require.NoError(t, os.RemoveAll(filepath.Join(m.dir, fmt.Sprint("m", lost))))
	m.start(t, lost)
	m.programs[lost].await(t, "etcdctl member remove")

	c := m.client(t, other)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	members, err := c.MemberList(ctx)
	require.NoError(t, err)
	for _, member := range members.Members {
		if member.Name != fmt.Sprint("m", lost) {
			continue
		}
		require.Eventually(t, func() bool { // etcd waits until the others have been linked for 5 s
			_, err = c.MemberRemove(ctx, member.ID)
			return err == nil
		}, time.Minute, 100*time.Millisecond)
		require.Eventually(t, func() bool {
			_, err = c.MemberAdd(ctx, member.PeerURLs)
			return err == nil
		}, time.Minute, 100*time.Millisecond)
	}
	m.start(t, lost)
	require.Equal(t, leader, m.leader(t, lost))

	// A master whose member is removed while it runs says so, in its log and to probes.
	health := func(i int) int {
		answer, err := http.Get("http://" + m.addresses[i] + "/health")
		require.NoError(t, err)
		defer answer.Body.Close()
		return answer.StatusCode
	}
	require.Eventually(t, func() bool { return health(lost) == http.StatusOK }, time.Minute, 100*time.Millisecond)
	members, err = c.MemberList(ctx)
	require.NoError(t, err)
	for _, member := range members.Members {
		if member.Name == fmt.Sprint("m", lost) {
			require.Eventually(t, func() bool { _, err = c.MemberRemove(ctx, member.ID); return err == nil }, time.Minute, 100*time.Millisecond)
		}
	}
	m.programs[lost].await(t, "member of etcd has stopped")
	require.Eventually(t, func() bool { return health(lost) == http.StatusServiceUnavailable }, time.Minute, 100*time.Millisecond)
}
