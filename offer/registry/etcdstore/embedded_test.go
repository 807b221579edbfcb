package etcdstore

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// stallingMember is an etcd whose leader key has revision 1, and which renews every lease. While it stalls, it answers no read.
type stallingMember struct {
	clientv3.KV
	clientv3.Lease
	clientv3.Watcher
	clientv3.Maintenance

	ignoresDeadlines bool                      // as an embedded member whose log hangs
	latency          time.Duration             // of every read
	stalledUntil     atomic.Pointer[time.Time] // nil: it has never stalled
	stalledReads     atomic.Int64
}

func (m *stallingMember) stall(d time.Duration) { m.stalledUntil.Store(new(time.Now().Add(d))) }

// wait returns when a read is over.
func (m *stallingMember) wait(ctx context.Context) error {
	sleep(ctx, m.latency)
	until := m.stalledUntil.Load()
	if until == nil {
		return ctx.Err()
	}

	m.stalledReads.Add(1)
	defer m.stalledReads.Add(-1)
	if m.ignoresDeadlines {
		time.Sleep(time.Until(*until))
	} else {
		sleep(ctx, time.Until(*until))
	}
	return ctx.Err()
}

func (m *stallingMember) Get(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	answer := &clientv3.GetResponse{Header: &etcdserverpb.ResponseHeader{}, Kvs: []*mvccpb.KeyValue{{CreateRevision: 1}}}
	if clientv3.OpGet(key, opts...).IsSerializable() { // it needs no quorum
		return answer, nil
	}
	return answer, m.wait(ctx)
}

func (m *stallingMember) Txn(ctx context.Context) clientv3.Txn {
	return stallingTxn{wait: func() error { return m.wait(ctx) }}
}

// stallingTxn is a transaction that only reads.
type stallingTxn struct {
	clientv3.Txn
	wait func() error
}

func (t stallingTxn) Then(...clientv3.Op) clientv3.Txn { return t }

func (t stallingTxn) Commit() (*clientv3.TxnResponse, error) { return nil, t.wait() }

func (m *stallingMember) AlarmList(ctx context.Context) (*clientv3.AlarmResponse, error) {
	return &clientv3.AlarmResponse{}, m.wait(ctx)
}

func (*stallingMember) KeepAliveOnce(context.Context, clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	return &clientv3.LeaseKeepAliveResponse{}, nil
}

func (*stallingMember) Watch(ctx context.Context, _ string, _ ...clientv3.OpOption) clientv3.WatchChan {
	changes := make(chan clientv3.WatchResponse)
	context.AfterFunc(ctx, func() { close(changes) })
	return changes
}

func (*stallingMember) Close() error { return nil }

// open returns a Store whose client talks to m. A client without a connection is that of an embedded member.
func (m *stallingMember) open(t *testing.T, client *clientv3.Client) *Store {
	client.KV, client.Lease, client.Watcher, client.Maintenance = m, m, m, m
	s := New(client, "/test")
	t.Cleanup(func() { s.Close() })
	return s
}

type quietCandidate struct{}

func (quietCandidate) Elected()   {}
func (quietCandidate) Lost(error) {}

// leadFor holds the lead for d at most, and returns why it has ended.
func leadFor(t *testing.T, s *Store, d time.Duration) error {
	standing, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	return s.hold(standing, &lead{key: 1, ttl: DefaultLease, sent: time.Now()}, quietCandidate{})
}

// docs/cluster/etcd.md: the lead ends so soon that its lease expires within 30 s of the fault.
func TestLeadEndsIfTheEmbeddedMemberStalls(t *testing.T) {
	for _, ignoresDeadlines := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			member := &stallingMember{ignoresDeadlines: ignoresDeadlines}
			s := member.open(t, &clientv3.Client{})
			fault := time.Now().Add(time.Minute)
			time.AfterFunc(time.Until(fault), func() { member.stall(time.Hour) })

			require.ErrorIs(t, leadFor(t, s, 10*time.Minute), errUnread)
			require.Less(t, time.Since(fault)+DefaultLease, 30*time.Second)
		})
	}
}

func TestLeadOutlastsAShortStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		member := &stallingMember{ignoresDeadlines: true}
		s := member.open(t, &clientv3.Client{})
		for i := range time.Duration(10) {
			time.AfterFunc(i*31*time.Second, func() { member.stall(DefaultLease - time.Second) })
		}

		require.ErrorIs(t, leadFor(t, s, 10*time.Minute), context.DeadlineExceeded)
	})
}

// If the disks of all members are slow, reads take longer than the timeout of a single attempt.
func TestLeadOutlastsSlowReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		member := &stallingMember{latency: DefaultLease + time.Second}
		require.ErrorIs(t, leadFor(t, member.open(t, &clientv3.Client{}), 10*time.Minute), context.DeadlineExceeded)
	})
}

// Another master would meet the same etcd.
func TestLeadOutlastsAStallOfAnExternalEtcd(t *testing.T) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{"unix://" + t.TempDir() + "/absent"}, Logger: zap.NewNop()})
	require.NoError(t, err)
	require.NoError(t, client.Close()) // only the presence of its connection matters

	synctest.Test(t, func(t *testing.T) {
		member := &stallingMember{}
		member.stall(time.Hour)

		require.ErrorIs(t, leadFor(t, member.open(t, client), 10*time.Minute), context.DeadlineExceeded)
	})
}

// Reads of a member that hangs end at their deadline, and do not pile up. When it returns, they work again.
func TestReadsOfAHungMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		member := &stallingMember{ignoresDeadlines: true}
		s := member.open(t, &clientv3.Client{})
		member.stall(time.Hour)

		for range 2 * maxEmbeddedReads {
			began := time.Now()
			require.ErrorIs(t, s.Health(t.Context()), context.DeadlineExceeded)
			require.Equal(t, readTime, time.Since(began))
		}

		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := s.Runs().Load(ctx, nil)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, time.Minute, time.Since(began))
		require.EqualValues(t, maxEmbeddedReads, member.stalledReads.Load())

		time.Sleep(time.Hour)
		require.NoError(t, s.Health(t.Context()))
	})
}

// The member must outlive its reads, so Close waits for the abandoned ones.
func TestCloseWaitsForAbandonedReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		member := &stallingMember{ignoresDeadlines: true}
		s := member.open(t, &clientv3.Client{})
		member.stall(time.Minute)
		require.Error(t, s.Health(t.Context()))

		require.NoError(t, s.Close())
		require.Zero(t, member.stalledReads.Load())
		require.NoError(t, s.Health(t.Context()), "a closed Store still reads")
	})
}
