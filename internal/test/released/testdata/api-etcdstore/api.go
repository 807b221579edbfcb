package etcdstore

import context "context"
import msg "github.com/proffer-go/proffer/offer/msg"
import registry "github.com/proffer-go/proffer/offer/registry"
import transport "github.com/proffer-go/proffer/transport"
import clientv3 "go.etcd.io/etcd/client/v3"
import time "time"

func AnnounceWhenReady() Option { panic(0) }

const DefaultLease time.Duration = 10000000000

func New(client *clientv3.Client, prefix string, opts ...Option) *Store { panic(0) }

func Open(ctx context.Context, cfg clientv3.Config, prefix string, opts ...Option) (*Store, error) {
	panic(0)
}

type Option func(*Store)

type Store struct{ _ [0]func() }

func (*Store) Attend(ctx context.Context, others func(n int)) { panic(0) }

func (*Store) Detect(ctx context.Context, self msg.Node, found func(leader msg.Node)) (stop func(), err error) {
	panic(0)
}

func (*Store) Contend(ctx context.Context, self msg.Node, c transport.Candidate) (withdraw func(), err error) {
	panic(0)
}

func (*Store) Health(ctx context.Context) error { panic(0) }

func (*Store) Read(ctx context.Context) (registryData map[string][]byte, runsData map[string][]byte, err error) {
	panic(0)
}

func (*Store) Runs() registry.Store { panic(0) }

func (*Store) Close() error { panic(0) }

func (*Store) Load(ctx context.Context, each func(registry.Op) error) (registry.Revision, error) {
	panic(0)
}

func (*Store) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	panic(0)
}

func WithLease(d time.Duration) Option { panic(0) }
