package host

import (
	"context"
	"errors"
	"hash/maphash"
	"io/fs"
	"maps"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
)

// checkedStore remembers what a master's store should contain. So it can find out what a failed commit has done.
type checkedStore struct {
	store    registry.Store
	contents checksums
}

// checksums has a hash of each key's value. The values would be a second copy of the registry in memory.
type checksums map[string]uint64

var checksumSeed = maphash.MakeSeed()

func (c checksums) apply(ops ...registry.Op) {
	for _, op := range ops {
		if op.Delete {
			delete(c, op.Key)
		} else {
			c[op.Key] = maphash.Bytes(checksumSeed, op.Value)
		}
	}
}

// Load implements registry.Store.
func (s *checkedStore) Load(ctx context.Context, each func(registry.Op) error) (registry.Revision, error) {
	s.contents = checksums{}
	return s.store.Load(ctx, func(op registry.Op) error {
		s.contents.apply(op)
		return each(op)
	})
}

// Commit implements registry.Store.
func (s *checkedStore) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	next, err := s.store.Commit(ctx, at, ops)
	if err == nil {
		s.contents.apply(ops...)
	}
	return next, err
}

// answerFailure reads the store again after c has failed. It is intact if it has the last contents, with all of c or none of it.
func (s *checkedStore) answerFailure(ctx context.Context, c registry.Commit, cause error) msg.Committed {
	answer := c.Answer(0, cause)
	if ctx.Err() != nil || !readCanSettle(cause) {
		return answer
	}

	expected := s.contents
	at, err := s.Load(ctx, func(registry.Op) error { return nil })
	if err != nil || at < c.At {
		return answer
	}

	if at > c.At {
		expected.apply(c.Ops...)
	}
	if maps.Equal(s.contents, expected) {
		answer.Intact = true
		answer.Revision = uint64(at)
	}
	return answer
}

// readCanSettle reports whether a read shows the final result of a commit with this error. After a timeout the write may still
// arrive. After a failed fsync a read may show data that the disk lacks.
func readCanSettle(err error) bool {
	var slow interface{ Timeout() bool }
	timedOut := errors.As(err, &slow) && slow.Timeout()

	var file *fs.PathError
	syncFailed := errors.As(err, &file) && file.Op == "sync"

	return !timedOut && !syncFailed && !errors.Is(err, context.Canceled) && !errors.Is(err, registry.ErrStale)
}
