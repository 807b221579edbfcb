package etcdstore

import (
	"cmp"
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// Open connects to etcd and waits until it answers. It fails if etcd refuses the client, or when ctx ends. The client is closed with the
// Store. It gives up a silent connection after 13 s; meanwhile the other endpoints renew the lease. It logs nothing unless cfg has a Logger.
// With a user in cfg, prefer Open to [New]: with etcd 3.4 a plain client may never log in again after an outage.
func Open(ctx context.Context, cfg clientv3.Config, prefix string, opts ...Option) (*Store, error) {
	cfg.DialTimeout = cmp.Or(cfg.DialTimeout, readTime)
	cfg.DialKeepAliveTime = cmp.Or(cfg.DialKeepAliveTime, 10*time.Second) // gRPC allows no less
	cfg.DialKeepAliveTimeout = cmp.Or(cfg.DialKeepAliveTimeout, 3*time.Second)
	cfg.Logger = cmp.Or(cfg.Logger, zap.NewNop())
	// By default gRPC waits up to two minutes before it connects again, so masters would return long after etcd.
	reconnect := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: pause, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
		MinConnectTimeout: 20 * time.Second}
	cfg.DialOptions = append([]grpc.DialOption{grpc.WithConnectParams(reconnect)}, cfg.DialOptions...)
	s, _, err := again(ctx, readTime, func(ctx context.Context) (*Store, error) {
		client, err := newClient(cfg)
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

// newClient returns a client that logs in over a second connection, which has no token. A plain client sends its old token with the request
// for a new one, and etcd 3.4 refuses that request for ever if it has forgotten the token.
func newClient(cfg clientv3.Config) (*clientv3.Client, error) {
	client, err := clientv3.New(cfg)
	if err != nil || cfg.Username == "" {
		return client, err
	}
	cfg.Username, cfg.Password, cfg.Context = "", "", client.Ctx()
	anonymous, err := clientv3.New(cfg)
	if err != nil {
		_ = client.Close() // it adds nothing to err
		return nil, err
	}
	context.AfterFunc(client.Ctx(), func() { _ = anonymous.Close() })
	client.Auth = anonymous.Auth // the Store uses Auth only to log in
	return client, nil
}
