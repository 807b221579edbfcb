package simulate

import (
	"context"

	"github.com/proffer-go/proffer/offer/registry"
)

// memory is a registry whose contents can be read.
type memory struct {
	*registry.Memory
	data      map[string][]byte
	committed func([]registry.Op) // called after each successful commit
}

var _ registry.Store = (*memory)(nil)

func newMemory(committed func([]registry.Op)) *memory {
	return &memory{registry.NewMemory(), map[string][]byte{}, committed}
}

// Commit commits, and notes the stored keys.
func (s *memory) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	rev, err := s.Memory.Commit(ctx, at, ops)
	if err == nil {
		registry.Apply(s.data, ops)
		s.committed(ops)
	}
	return rev, err
}

// has reports whether a key is stored.
func (s *memory) has(key string) bool { _, ok := s.data[key]; return ok }
