package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/proffer-go/proffer/internal/jobs/runs"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/filestore"
)

// keyUnfinished is in the registry from the first write of a restore to its last. No release of the master accepts this key.
const keyUnfinished = "unfinished_restore"

var (
	// ErrUnfinished means that a registry has only a part of a backup.
	ErrUnfinished = errors.New("proffer restore has not finished writing this registry; if it was interrupted, run it again")
	// ErrHasData means that the target of a restore is not empty.
	ErrHasData = errors.New("it has data already, and nothing was changed; restore into a new directory, or a new prefix of etcd")
)

// The limits of one commit of a restore. A single value may be larger.
const (
	maxOps   = 4000
	maxBytes = 8 << 20
)

// Restore writes b to stores that are empty, or that an unfinished restore has left. The numbers of new runs jump.
func (b Backup) Restore(ctx context.Context, registryStore registry.Store, openRuns func() (registry.Store, error)) error {
	runsData, err := runs.Restored(b.Runs)
	if err != nil {
		return err
	}
	first, err := loadTarget(ctx, registryStore)
	if err != nil {
		return err
	}
	resumed := first.keys[keyUnfinished]
	if len(first.keys) > 0 && !resumed {
		return ErrHasData
	}
	runsStore, err := openRuns()
	if err != nil {
		return err
	}
	second, err := loadTarget(ctx, runsStore)
	if err != nil {
		return err
	}
	if len(second.keys) > 0 && !resumed {
		return ErrHasData
	}

	delete(first.keys, keyUnfinished)
	if err = first.commit(ctx, registry.Op{Key: keyUnfinished}); err == nil {
		err = second.replace(ctx, runsData)
	}
	if err == nil {
		err = first.replace(ctx, b.Registry)
	}
	if err == nil {
		err = first.commit(ctx, registry.Delete(keyUnfinished))
	}
	if err != nil {
		return fmt.Errorf("the restore has not finished; run it again before you start a master: %w", err)
	}
	return nil
}

// RestoreDir is Restore for the directory of a master. It creates the directory if necessary.
func (b Backup) RestoreDir(ctx context.Context, dir string) (err error) {
	if IsMemberDir(dir) {
		return ErrHasData
	}
	first, err := filestore.Open(dir)
	if errors.Is(err, filestore.ErrLocked) {
		return fmt.Errorf("a master or another restore uses it: %w", ErrHasData)
	} else if err != nil {
		return err
	}
	var second *filestore.Store
	err = b.Restore(ctx, first, func() (_ registry.Store, err error) {
		second, err = filestore.Open(runs.Dir(dir), runs.StoreOptions()...)
		return second, err
	})
	if second != nil {
		err = errors.Join(err, second.Close())
	}
	return errors.Join(err, first.Close())
}

// MemberRestoreDir is the work directory of a restore, inside the directory of a member of etcd. A finished restore removes it.
const MemberRestoreDir = "unfinished-restore"

// IsMemberDir reports whether dir is the directory of a member of etcd.
func IsMemberDir(dir string) bool {
	return exists(dir, "member", "wal") || exists(dir, MemberRestoreDir)
}

// IsMasterDir reports whether dir has the registry of a master without etcd.
func IsMasterDir(dir string) bool {
	return isStoreFile(filepath.Join(dir, "log")) || isStoreFile(filepath.Join(dir, "snapshot"))
}

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}

// target is a store that a restore writes. Its revision makes the restore fail if anybody else writes, too.
type target struct {
	store registry.Store
	at    registry.Revision
	keys  map[string]bool // from before the restore
}

func loadTarget(ctx context.Context, s registry.Store) (t *target, err error) {
	t = &target{store: s, keys: map[string]bool{}}
	t.at, err = s.Load(ctx, func(o registry.Op) error {
		t.keys[o.Key] = true
		return nil
	})
	return t, err
}

func (t *target) commit(ctx context.Context, ops ...registry.Op) (err error) {
	t.at, err = t.store.Commit(ctx, t.at, ops)
	return err
}

// replace puts data in the place of the earlier keys.
func (t *target) replace(ctx context.Context, data map[string][]byte) error {
	var ops []registry.Op
	for key := range t.keys {
		if _, stays := data[key]; !stays {
			ops = append(ops, registry.Delete(key))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		ops = append(ops, registry.Op{Key: key, Value: data[key]})
	}
	for len(ops) > 0 {
		n := 0
		for size := 0; n < min(len(ops), maxOps) && size < maxBytes; n++ {
			size += len(ops[n].Key) + len(ops[n].Value)
		}
		if err := t.commit(ctx, ops[:n]...); err != nil {
			return err
		}
		ops = ops[n:]
	}
	return nil
}

// RefuseUnfinished returns a store whose Load fails with ErrUnfinished if a restore has not finished writing it.
func RefuseUnfinished(s registry.Store) registry.Store { return finishedOnly{s} }

type finishedOnly struct{ registry.Store }

func (s finishedOnly) Load(ctx context.Context, each func(registry.Op) error) (registry.Revision, error) {
	return s.Store.Load(ctx, func(o registry.Op) error {
		if o.Key == keyUnfinished {
			return ErrUnfinished
		}
		return each(o)
	})
}
