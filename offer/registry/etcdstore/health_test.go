package etcdstore_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry/etcdstore"
)

// alarmed is an etcd with an alarm. A real one would stop the writes of other tests.
type alarmed struct {
	clientv3.Maintenance
	alarm pb.AlarmType
}

func (a alarmed) AlarmList(context.Context) (*clientv3.AlarmResponse, error) {
	return &clientv3.AlarmResponse{Alarms: []*pb.AlarmMember{{MemberID: 0xab, Alarm: a.alarm}}}, nil
}

// removed is an etcd whose member has left its cluster.
type removed struct{ clientv3.KV }

func (removed) Get(context.Context, string, ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	return nil, rpctypes.ErrMemberNotFound
}

func TestHealthSaysWhyAMasterCouldNotLead(t *testing.T) {
	c := client(t)
	s := etcdstore.New(c, prefix())
	defer s.Close()
	require.NoError(t, s.Health(t.Context()))
	for alarm, want := range map[pb.AlarmType]string{pb.AlarmType_NOSPACE: "member ab of etcd is out of space", pb.AlarmType_CORRUPT: "damaged"} {
		c.Maintenance = alarmed{alarm: alarm}
		require.ErrorContains(t, s.Health(t.Context()), want)
	}
	c.KV = removed{}
	require.ErrorContains(t, s.Health(t.Context()), "was not removed")
}

// silentWatches is an etcd whose watches report nothing, as those of version 3.4 with an expired token.
type silentWatches struct{ clientv3.Watcher }

func (silentWatches) Watch(ctx context.Context, _ string, _ ...clientv3.OpOption) clientv3.WatchChan {
	changes := make(chan clientv3.WatchResponse)
	context.AfterFunc(ctx, func() { close(changes) })
	return changes
}

func TestAChangeOfTheLeaderIsNoticedWithoutAWatch(t *testing.T) {
	c, keys := client(t), prefix()
	c.Watcher = silentWatches{c.Watcher}
	_, err := c.Put(t.Context(), keys+"/leader", "first")
	require.NoError(t, err)
	s := etcdstore.New(c, keys, etcdstore.WithLease(time.Second))
	defer s.Close()
	leaders := make(chan msg.Node, 10)
	_, err = s.Detect(t.Context(), "standby", func(n msg.Node) { leaders <- n })
	require.NoError(t, err)
	require.Equal(t, msg.Node("first"), <-leaders)
	_, err = c.Delete(t.Context(), keys+"/leader")
	require.NoError(t, err)
	select {
	case n := <-leaders:
		require.Empty(t, n)
	case <-time.After(time.Minute):
		t.Fatal("the end of the leader was not noticed")
	}
}
