package filestore

import context "context"
import registry "github.com/proffer-go/proffer/offer/registry"

func CompactAt(size int64) Option { panic(0) }

const DefaultCompactAt = 4194304

var ErrBroken error

var ErrFull error

var ErrLocked error

func Kind(word string) Option { panic(0) }

func Open(dir string, opts ...Option) (*Store, error) { panic(0) }

type Option func(*Store)

func Read(ctx context.Context, dir string, opts ...Option) (map[string][]byte, error) { panic(0) }

func Reserve(size int64) Option { panic(0) }

func Salvage(dir string, to string, opts ...Option) (lost []string, err error) { panic(0) }

type Store struct{ _ [0]func() }

func (*Store) Load(ctx context.Context, each func(registry.Op) error) (registry.Revision, error) {
	panic(0)
}

func (*Store) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	panic(0)
}

func (*Store) Close() error { panic(0) }
