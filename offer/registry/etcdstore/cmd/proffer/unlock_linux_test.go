package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/storage/datadir"

	"github.com/proffer-go/proffer/internal/jobs/backup"
	"github.com/proffer-go/proffer/offer/registry/etcdstore"
)

// copyDescriptor keeps a copy of this process's descriptor of a file, as a child process does between its fork and its exec.
func copyDescriptor(t *testing.T, name string) {
	want, err := os.Stat(name)
	require.NoError(t, err)
	descriptors, err := filepath.Glob("/proc/self/fd/*")
	require.NoError(t, err)

	for _, path := range descriptors {
		if info, err := os.Stat(path); err != nil || !os.SameFile(info, want) {
			continue
		}

		number, err := strconv.Atoi(filepath.Base(path))
		require.NoError(t, err)
		copied, err := syscall.Dup(number)
		require.NoError(t, err)
		t.Cleanup(func() { syscall.Close(copied) })
		return
	}
	t.Fatalf("%s is not open", name)
}

func TestRestoreAndBackupFreeLocksThatAChildShares(t *testing.T) {
	dir := t.TempDir()
	members, err := types.NewURLsMap("only=http://127.0.0.1:2380")
	require.NoError(t, err)
	restore := func(fill storeUser) error { return createMember(t.Context(), dir, "only", members, fill) }
	leaveEmpty := func(context.Context, *etcdstore.Store) error { return nil }

	interrupted := errors.New("interrupted")
	err = restore(func(context.Context, *etcdstore.Store) error {
		copyDescriptor(t, filepath.Join(dir, backup.MemberRestoreDir, "lock"))
		require.ErrorContains(t, restore(leaveEmpty), "another restore")
		return interrupted
	})
	require.ErrorIs(t, err, interrupted)
	require.NoError(t, restore(leaveEmpty), "the first restore has kept its lock")

	database := datadir.ToBackendFileName(dir)
	err = useMember(t.Context(), dir, new(time.Time), func(context.Context, *etcdstore.Store) error {
		copyDescriptor(t, database)
		return nil
	})
	require.NoError(t, err)

	db, err := bbolt.Open(database, 0, &bbolt.Options{Timeout: time.Millisecond})
	require.NoError(t, err, "the backup has kept its lock")
	require.NoError(t, db.Close())
}
