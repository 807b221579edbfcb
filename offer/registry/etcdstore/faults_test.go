package etcdstore_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/etcdstore"
)

// faulty is an etcd that some transactions do not reach, or whose answers are lost.
type faulty struct {
	clientv3.KV
	count int
	// fault gets the number of a transaction, from 1 on. err is answered in place of etcd, which only sees the transaction if reached.
	fault func(n int) (err error, reached bool)
}

func (f *faulty) Txn(ctx context.Context) clientv3.Txn { return &faultyTxn{f.KV.Txn(ctx), f} }

type faultyTxn struct {
	clientv3.Txn
	of *faulty
}

func (t *faultyTxn) If(c ...clientv3.Cmp) clientv3.Txn  { t.Txn = t.Txn.If(c...); return t }
func (t *faultyTxn) Then(o ...clientv3.Op) clientv3.Txn { t.Txn = t.Txn.Then(o...); return t }
func (t *faultyTxn) Else(o ...clientv3.Op) clientv3.Txn { t.Txn = t.Txn.Else(o...); return t }

func (t *faultyTxn) Commit() (*clientv3.TxnResponse, error) {
	t.of.count++
	err, reached := t.of.fault(t.of.count)
	if err == nil {
		return t.Txn.Commit()
	}
	if reached {
		if _, err := t.Txn.Commit(); err != nil {
			return nil, err
		}
	}
	return nil, err
}

// numbered are puts of n keys, enough for several transactions if n is above 120.
func numbered(n int, value string) (ops []registry.Op) {
	for i := range n {
		ops = append(ops, registry.Op{Key: fmt.Sprintf("k%03d", i), Value: []byte(value)})
	}
	return ops
}

// holds requires that a store has n keys, all with one value, and returns that.
func holds(t *testing.T, s *etcdstore.Store, n int) (at registry.Revision, value string) {
	t.Helper()
	var all []string
	at, err := s.Load(t.Context(), func(o registry.Op) error { all = append(all, string(o.Value)); return nil })
	require.NoError(t, err)
	require.Len(t, all, n)
	if n == 0 {
		return at, ""
	}
	for _, v := range all {
		require.Equal(t, all[0], v, "a part of a commit")
	}
	return at, all[0]
}

// A master dies after each transaction of a large commit. The next one finds all of the commit or nothing, and what it writes removes the
// parts that are left.
//
// docs/failures.md §7
func TestLargeCommitsAreWhole(t *testing.T) {
	outcomes := map[string]int{}
	for dies := 1; ; dies++ {
		keys := prefix()
		c := client(t)
		before, err := etcdstore.New(c, keys).Commit(t.Context(), 0, numbered(300, "old"))
		require.NoError(t, err)
		died := false
		etcd := c.KV
		c.KV = &faulty{KV: etcd, fault: func(n int) (error, bool) {
			died = died || n > dies
			return map[bool]error{true: rpctypes.ErrGRPCNoSpace}[n > dies], false
		}}
		_, failed := etcdstore.New(c, keys).Commit(t.Context(), before, numbered(300, "new"))
		c.KV = etcd

		next := etcdstore.New(c, keys)
		at, value := holds(t, next, 300)
		require.Equal(t, value == "old", at == before)
		if failed == nil {
			require.Equal(t, "new", value)
		}
		outcomes[value]++
		_, err = next.Commit(t.Context(), at, nil)
		require.NoError(t, err)
		left, err := c.Get(t.Context(), keys+"/pending", clientv3.WithPrefix())
		require.NoError(t, err)
		require.Zero(t, left.Count, "keys below pending")
		if !died {
			break
		}
	}
	require.Greater(t, outcomes["old"], 3)
	require.Greater(t, outcomes["new"], 3)
}

// Every second transaction is not answered, whether it reached etcd or not. Commits are made all the same, and each once.
func TestLostAnswers(t *testing.T) {
	t.Parallel()
	for _, reached := range []bool{false, true} {
		c := client(t)
		c.KV = &faulty{KV: c.KV, fault: func(n int) (error, bool) { return map[bool]error{true: rpctypes.ErrGRPCTimeout}[n%2 == 1], reached }}
		s := etcdstore.New(c, prefix())
		at := registry.Revision(0)
		for i, keys := range []int{1, 300, 300, 300} {
			next, err := s.Commit(t.Context(), at, numbered(keys, fmt.Sprint(i)))
			require.NoError(t, err, "answers lost after etcd got the request: %t", reached)
			require.Greater(t, next, at)
			is, value := holds(t, s, keys)
			require.Equal(t, next, is)
			require.Equal(t, fmt.Sprint(i), value)
			at = next
		}
	}
}

// etcd sheds load while it is behind with its log. That error has the same code as a full database, which does not pass.
func TestOverloadedEtcdIsAskedAgain(t *testing.T) {
	t.Parallel()
	for _, overload := range []error{rpctypes.ErrTooManyRequests, rpctypes.ErrGRPCRequestTooManyRequests} {
		c := client(t)
		c.KV = &faulty{KV: c.KV, fault: func(n int) (error, bool) { return map[bool]error{true: overload}[n <= 2], false }}
		s := etcdstore.New(c, prefix())

		_, err := s.Commit(t.Context(), 0, numbered(1, "stored"))
		require.NoError(t, err)

		_, value := holds(t, s, 1)
		require.Equal(t, "stored", value)
	}
}

// receive waits for a value, for a minute at most.
// A new member is a learner until it is promoted, and refuses most requests. Other errors with the same code are final.
func TestRefusalOfANewMemberIsRetried(t *testing.T) {
	t.Parallel()
	for refusal, isTemporary := range map[error]bool{
		rpctypes.ErrGRPCNotSupportedForLearner:                 true,
		rpctypes.Error(rpctypes.ErrGRPCNotSupportedForLearner): true,
		rpctypes.ErrNotCapable:                                 true,
		rpctypes.ErrAuthNotEnabled:                             false,
	} {
		c := client(t)
		c.KV = &faulty{KV: c.KV, fault: func(n int) (error, bool) {
			if n <= 2 {
				return refusal, false
			}
			return nil, true
		}}

		_, err := etcdstore.New(c, prefix()).Commit(t.Context(), 0, numbered(1, "stored"))
		require.Equal(t, isTemporary, err == nil, "%v: %v", refusal, err)
	}
}

func receive[T any](t *testing.T, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(time.Minute):
		t.Fatal("nothing came within a minute")
	}
	return value
}

// heard is a candidate that tells what it hears. Its Lost returns only when the test ends, so its Store does not revoke the lease.
type heard struct {
	elected chan struct{}
	lost    chan error
	testEnd <-chan struct{}
}

func (h heard) Elected() { close(h.elected) }

func (h heard) Lost(cause error) {
	h.lost <- cause
	<-h.testEnd
}

// lead makes a Store whose master leads.
func lead(t *testing.T, c *clientv3.Client, keys string, self msg.Node, opts ...etcdstore.Option) (*etcdstore.Store, heard) {
	s, h := etcdstore.New(c, keys, opts...), heard{make(chan struct{}), make(chan error, 1), t.Context().Done()}
	t.Cleanup(func() { s.Close() })
	_, err := s.Contend(t.Context(), self, h)
	require.NoError(t, err)
	receive(t, h.elected)
	return s, h
}

// Whoever lost the leader key cannot commit, even if nobody has written since.
//
// docs/failures.md §7
func TestFormerLeaderIsFenced(t *testing.T) {
	c, keys := client(t), prefix()
	s, h := lead(t, c, keys, "a:1")
	at, err := s.Commit(t.Context(), 0, numbered(1, "a"))
	require.NoError(t, err)
	runs := s.Runs()
	runsAt, err := runs.Commit(t.Context(), 0, numbered(2, "run"))
	require.NoError(t, err)
	_, err = c.Delete(t.Context(), keys+"/leader")
	require.NoError(t, err)
	_, err = runs.Commit(t.Context(), runsAt, nil)
	require.ErrorIs(t, err, registry.ErrStale)
	_, err = s.Commit(t.Context(), at, numbered(1, "late"))
	require.ErrorIs(t, err, registry.ErrStale)
	require.ErrorContains(t, err, "has lost its lease")
	require.ErrorContains(t, receive(t, h.lost), "the leader key was deleted")
	_, value := holds(t, s, 1)
	require.Equal(t, "a", value)
}

// deaf is an etcd that hears no renewals.
type deaf struct{ clientv3.Lease }

func (deaf) KeepAliveOnce(ctx context.Context, _ clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// A leader that cannot renew its lease gives up before the lease ends: there are never two.
func TestLeaderThatIsCutOffStopsInTime(t *testing.T) {
	t.Parallel()
	c, keys := client(t), prefix()
	cut := client(t)
	cut.Lease = deaf{cut.Lease}
	_, h := lead(t, cut, keys, "a:1")
	began := time.Now()
	require.ErrorContains(t, receive(t, h.lost), "the lease could not be renewed in time")
	require.Greater(t, time.Since(began), etcdstore.DefaultLease/2)
	key, err := c.Get(t.Context(), keys+"/leader")
	require.NoError(t, err)
	require.EqualValues(t, 1, key.Count, "the lease ended first")
	lead(t, c, keys, "b:1")
}

// With AnnounceWhenReady a leader is named when it has made a commit.
func TestAnnounceWhenReady(t *testing.T) {
	for _, keys := range []int{1, 300} {
		c, prefix := client(t), prefix()
		s, _ := lead(t, c, prefix, "a:1", etcdstore.AnnounceWhenReady())
		leaders := make(chan msg.Node, 10)
		other := etcdstore.New(c, prefix)
		defer other.Close()
		_, err := other.Detect(t.Context(), "agent-1", func(leader msg.Node) { leaders <- leader })
		require.NoError(t, err)
		require.Empty(t, receive(t, leaders))
		at, err := s.Commit(t.Context(), 0, numbered(keys, "a"))
		require.NoError(t, err)
		require.Equal(t, msg.Node("a:1"), receive(t, leaders))
		_, err = s.Commit(t.Context(), at, nil)
		require.NoError(t, err)
		require.NoError(t, s.Close())
		require.Empty(t, receive(t, leaders))
	}
}

// Open waits for etcd as long as its context lets it, and then tells what was wrong.
func TestOpen(t *testing.T) {
	s, err := etcdstore.Open(t.Context(), clientv3.Config{Endpoints: []string{member.Clients[0].Addr().String()}}, prefix())
	require.NoError(t, err)
	holds(t, s, 0)
	require.NoError(t, s.Close())
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	_, err = etcdstore.Open(ctx, clientv3.Config{Endpoints: []string{"127.0.0.1:1"}}, prefix())
	require.ErrorIs(t, err, context.DeadlineExceeded)
	require.ErrorContains(t, err, "connection refused")
}
