package etcdstore_test

import (
	"fmt"
	"net/url"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/etcdstore"
	"github.com/proffer-go/proffer/offer/registry/registrytest"
	"github.com/proffer-go/proffer/transport/transporttest"
)

// member is the etcd of all tests that need no more than one member.
var member *embed.Etcd

func TestMain(m *testing.M) {
	status, err := withMember(m.Run)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		status = 1
	}
	os.Exit(status)
}

func withMember(f func() int) (int, error) {
	dir, err := os.MkdirTemp("", "etcdstore-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	cfg := embed.NewConfig()
	cfg.Dir, cfg.LogLevel, cfg.UnsafeNoFsync = dir, "error", true
	cfg.TickMs, cfg.ElectionMs = 50, 500 // for a quick start
	free := url.URL{Scheme: "http", Host: "127.0.0.1:0"}
	cfg.ListenPeerUrls, cfg.ListenClientUrls = []url.URL{free}, []url.URL{free}
	if member, err = embed.StartEtcd(cfg); err != nil {
		return 0, err
	}
	defer member.Close()
	<-member.Server.ReadyNotify()
	return f(), nil
}

var clusters atomic.Int64

// prefix returns keys that no other test uses.
func prefix() string { return fmt.Sprintf("/test-%d", clusters.Add(1)) }

// client returns a client that talks to etcd as other programs do, by its port.
func client(t testing.TB) *clientv3.Client {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{member.Clients[0].Addr().String()}})
	require.NoError(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// docs/failures.md §7
func TestStoreKeepsEveryPromise(t *testing.T) {
	for name, c := range map[string]*clientv3.Client{"Port": client(t), "Embedded": v3client.New(member.Server)} {
		t.Run(name, func(t *testing.T) {
			prefixes := map[registry.Store]string{}
			open := func(t registrytest.TB, prefix string) registry.Store {
				s := etcdstore.New(c, prefix)
				t.Cleanup(func() { s.Close() })
				prefixes[s] = prefix
				return s
			}
			registrytest.Run(t, registrytest.Harness{
				Open:   func(t registrytest.TB) registry.Store { return open(t, prefix()) },
				Reopen: func(t registrytest.TB, s registry.Store) registry.Store { return open(t, prefixes[s]) },
			})
		})
	}
}

// docs/failures.md §7
func TestElectionKeepsEveryPromise(t *testing.T) {
	t.Parallel()
	c := client(t)
	const lease = 5 * time.Second // a busy machine may let a shorter one expire
	var checks sync.WaitGroup     // they mostly wait, so all run at once
	for _, check := range transporttest.ElectionChecks() {
		checks.Go(func() {
			t.Run(check.Name, func(t *testing.T) {
				check.Run(t, transporttest.Elections{Quiet: lease + time.Second, Patience: time.Minute, Open: func() transporttest.Election {
					s := etcdstore.New(c, prefix(), etcdstore.WithLease(lease))
					t.Cleanup(func() { s.Close() })
					return s
				}})
			})
		})
	}
	checks.Wait()
}
