//go:build unix

package filestore_test

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// forbidOpening lets this process open no file until allow is called. Tests that use it must not be parallel.
func forbidOpening(t *testing.T) (allow func()) {
	var limit syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}))

	allow = func() { _ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit) }
	t.Cleanup(allow)
	return allow
}

// growingStore commits values that are so large that the store compacts often, and reads them back from its files.
type growingStore struct {
	*filestore.Store
	dir  string
	at   registry.Revision
	want map[string][]byte
}

func newGrowingStore(t *testing.T, opts ...filestore.Option) *growingStore {
	dir := t.TempDir()
	return &growingStore{Store: open(t, dir, append(opts, filestore.CompactAt(1))...), dir: dir, want: map[string][]byte{}}
}

func (s *growingStore) commit(t *testing.T, times int) {
	for range times {
		op := put(fmt.Sprint(s.at%2), fmt.Sprint(s.at, strings.Repeat(" ", 70_000)))
		next, err := s.Commit(t.Context(), s.at, []registry.Op{op})
		require.NoError(t, err)
		s.at, s.want[op.Key] = next, op.Value
	}
}

func (s *growingStore) requireWholeAndCompacted(t *testing.T) {
	got, err := filestore.Read(t.Context(), s.dir)
	require.NoError(t, err)
	require.Equal(t, s.want, got)
	require.Less(t, len(read(t, filepath.Join(s.dir, "log"))), 3*70_000)
}

func TestAShortageOfDescriptorsOnlyPostponesCompaction(t *testing.T) {
	for _, reserve := range []int64{0, 1 << 20} {
		s := newGrowingStore(t, filestore.Reserve(reserve))
		s.commit(t, 2)

		allow := forbidOpening(t)
		s.commit(t, 6)
		allow()

		s.commit(t, 2)
		s.requireWholeAndCompacted(t)
	}
}

// Another goroutine takes the descriptor that the store has just closed. Each step of a compaction meets that once.
func TestAShortageOfDescriptorsMayBeginDuringACompaction(t *testing.T) {
	for step := 1; step <= 4; step++ {
		synctest.Test(t, func(t *testing.T) {
			s := newGrowingStore(t)
			s.commit(t, 2)

			left := step
			filestore.AfterRenamesAndSyncs(t, func() {
				if left--; left == 0 {
					time.AfterFunc(3*time.Second, forbidOpening(t))
				}
			})

			s.commit(t, 4)
			time.Sleep(3 * time.Second)
			s.commit(t, 4)

			require.Negative(t, left)
			s.requireWholeAndCompacted(t)
		})
	}
}

func TestTheWaitForADescriptorEndsWithItsCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newGrowingStore(t)
		filestore.AfterRenamesAndSyncs(t, func() { forbidOpening(t) })

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()

		_, err := s.Commit(ctx, 0, []registry.Op{put("key", "value")})
		require.ErrorIs(t, err, context.DeadlineExceeded)

		time.Sleep(time.Second)
		require.True(t, s.IsIdle())
	})
}
