package dirstore

import context "context"
import agent "github.com/proffer-go/proffer/offer/agent"

func CompactAt(size int64) Option { panic(0) }

var ErrLocked error

func Open(dir string, opts ...Option) (*Store, error) { panic(0) }

type Option func(*Store)

func Salvage(dir string, to string) (lost []string, err error) { panic(0) }

type Store struct{ _ [0]func() }

func (*Store) Load(ctx context.Context, each func(key string, value []byte) error) error { panic(0) }

func (*Store) Save(ctx context.Context, records []agent.Record) error { panic(0) }

func (*Store) Close() error { panic(0) }
