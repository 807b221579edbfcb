package etcdstore

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// slowLeases is an etcd that answers some renewals, each after a second, and then no more.
type slowLeases struct {
	clientv3.Lease
	answers int
	renewed time.Time // etcd counts the lease from this time
}

func (s *slowLeases) KeepAliveOnce(ctx context.Context, _ clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	if s.answers == 0 {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	s.answers--
	s.renewed = time.Now()
	time.Sleep(time.Second)
	return &clientv3.LeaseKeepAliveResponse{}, nil
}

// A leader without answers from etcd gives up one second before its lease of ten seconds ends.
func TestLeadEndsBeforeTheLease(t *testing.T) {
	for answers := range 6 {
		synctest.Test(t, func(t *testing.T) {
			etcd := &slowLeases{answers: answers, renewed: time.Now()}
			s := New(&clientv3.Client{Lease: etcd}, "/test")
			require.ErrorIs(t, s.renew(&lead{ttl: DefaultLease, sent: time.Now(), lasts: t.Context()}), errExpired)
			require.Zero(t, etcd.answers)
			require.Equal(t, 9*time.Second, time.Since(etcd.renewed), "after %d renewals", answers)
		})
	}
}
