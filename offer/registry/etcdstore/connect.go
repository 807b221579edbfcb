package etcdstore

import (
	"cmp"
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// Open connects to etcd and waits until it answers. It fails if etcd refuses the client, or when ctx ends. The client is closed with the
// Store. It gives up a silent connection after 9 s, so that another member can renew the lease, and logs nothing unless cfg has a Logger.
func Open(ctx context.Context, cfg clientv3.Config, prefix string, opts ...Option) (*Store, error) {
	cfg.DialTimeout = cmp.Or(cfg.DialTimeout, readTime)
	cfg.DialKeepAliveTime = cmp.Or(cfg.DialKeepAliveTime, 6*time.Second) // etcd allows no less than 5 s
	cfg.DialKeepAliveTimeout = cmp.Or(cfg.DialKeepAliveTimeout, 3*time.Second)
	cfg.Logger = cmp.Or(cfg.Logger, zap.NewNop())
	s, _, err := again(ctx, readTime, func(ctx context.Context) (*Store, error) {
		client, err := clientv3.New(cfg)
		if err != nil {
			return nil, err
		}
		s := New(client, prefix, opts...)
		s.own = client
		// If a certificate is wrong, a request through the client itself reports only a timeout.
		if _, err = pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{}); err == nil {
			_, err = client.Get(ctx, s.prefix+leader)
		}
		if err != nil {
			_ = s.Close() // it adds nothing to err
			return nil, err
		}
		return s, nil
	})
	if err != nil {
		return nil, explain(ctx, "connect", err)
	}
	return s, nil
}
