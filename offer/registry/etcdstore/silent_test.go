package etcdstore

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/proffer-go/proffer/offer/msg"
)

// silent is the latency of an endpoint that never answers.
const silent = 1000 * time.Hour

// roundRobin is an external etcd whose endpoints take turns, as in its client.
type roundRobin struct {
	clientv3.KV
	clientv3.Lease
	clientv3.Watcher

	latencies []time.Duration // of each endpoint
	mu        sync.Mutex
	requests  int
}

func (r *roundRobin) answer(ctx context.Context) error {
	r.mu.Lock()
	latency := r.latencies[r.requests%len(r.latencies)]
	r.requests++
	r.mu.Unlock()

	sleep(ctx, latency)
	return ctx.Err()
}

func (r *roundRobin) Get(ctx context.Context, _ string, _ ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	return &clientv3.GetResponse{Header: &etcdserverpb.ResponseHeader{}, Kvs: []*mvccpb.KeyValue{{Value: []byte("a:1")}}}, r.answer(ctx)
}

func (r *roundRobin) KeepAliveOnce(ctx context.Context, _ clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	return &clientv3.LeaseKeepAliveResponse{}, r.answer(ctx)
}

func (r *roundRobin) Watch(ctx context.Context, _ string, _ ...clientv3.OpOption) clientv3.WatchChan {
	changes := make(chan clientv3.WatchResponse)
	context.AfterFunc(ctx, func() { close(changes) })
	return changes
}

func (r *roundRobin) Close() error { return nil }

// withEndpoints runs a test in virtual time, for each of several external etcds whose majority works.
func withEndpoints(t *testing.T, test func(*testing.T, *Store, *roundRobin)) {
	const slow = 900 * time.Millisecond

	for name, latencies := range map[string][]time.Duration{
		"first of two is silent":  {silent, 0},
		"second of two is silent": {0, silent},
		"one of four is silent":   {0, silent, 0, 0},
		"two of five are silent":  {0, silent, silent, 0, 0},
		"all are slow":            {slow, slow},
	} {
		t.Run(name, func(t *testing.T) {
			client, err := clientv3.New(clientv3.Config{Endpoints: []string{"unix://" + t.TempDir() + "/absent"}, Logger: zap.NewNop()})
			require.NoError(t, err)
			require.NoError(t, client.Close()) // only the presence of its connection matters

			synctest.Test(t, func(t *testing.T) {
				etcd := &roundRobin{latencies: latencies}
				client.KV, client.Lease, client.Watcher = etcd, etcd, etcd

				s := New(client, "/test")
				defer s.Close()
				test(t, s, etcd)
			})
		})
	}
}

func TestLeadOutlastsSilentEndpoints(t *testing.T) {
	withEndpoints(t, func(t *testing.T, s *Store, etcd *roundRobin) {
		const seconds = 60
		lasts, cancel := context.WithTimeout(t.Context(), seconds*time.Second)
		defer cancel()

		require.ErrorIs(t, s.renew(&lead{ttl: DefaultLease, sent: time.Now(), lasts: lasts}), context.DeadlineExceeded)
		require.Less(t, etcd.requests, 3*seconds, "the requests have pauses between them")
	})
}

func TestLeaderStaysKnownBesideSilentEndpoints(t *testing.T) {
	withEndpoints(t, func(t *testing.T, s *Store, _ *roundRobin) {
		leaders := make(chan msg.Node, 100)
		_, err := s.Detect(t.Context(), "b:1", func(leader msg.Node) { leaders <- leader })
		require.NoError(t, err)

		time.Sleep(time.Minute)
		require.Len(t, leaders, 1)
	})
}
