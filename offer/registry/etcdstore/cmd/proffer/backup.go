package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"

	"github.com/proffer-go/proffer/internal/base/dirs"
	"github.com/proffer-go/proffer/internal/jobs/backup"
	"github.com/proffer-go/proffer/internal/task/sandbox"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/offer/registry/etcdstore"
)

// A backup or a restore often runs unattended, so it does not wait for etcd for ever.
const (
	connectTimeout = 15 * time.Second // it outlasts an election of etcd
	copyTimeout    = 15 * time.Minute
)

// Read implements command.RegistryDriver.
func (o *options) Read(ctx context.Context, text string) (b backup.Backup, err error) {
	read := func(ctx context.Context, s *etcdstore.Store) (err error) {
		b.Registry, b.Runs, err = s.Read(ctx)
		return err
	}
	a, err := o.parse(text)
	switch {
	case err != nil:
	case a.hosts != nil:
		err = o.useExisting(ctx, a, read)
	default:
		err = useMember(ctx, a.dir, &b.Made, read)
	}
	return b, err
}

// Restore implements command.RegistryDriver.
func (o *options) Restore(ctx context.Context, text string, b backup.Backup) (next string, err error) {
	write := func(ctx context.Context, s *etcdstore.Store) error {
		return b.Restore(ctx, s, func() (registry.Store, error) { return s.Runs(), nil })
	}
	a, err := o.parse(text)
	if err != nil {
		return "", err
	}
	if a.hosts != nil {
		return "", o.useExisting(ctx, a, write)
	}
	name, all, err := o.members()
	if err != nil {
		return "", err
	}
	if len(all) > 1 {
		next = fmt.Sprintf("Start the master %s first. When it waits for other members, start the other masters with empty directories, one after the other.", name)
	}
	return next, createMember(ctx, a.dir, name, all, write)
}

type storeUser func(context.Context, *etcdstore.Store) error

// errNoAnswer means that etcd did not answer within connectTimeout.
var errNoAnswer = errors.New("etcd does not answer")

func (o *options) useExisting(ctx context.Context, a address, use storeUser) error {
	cfg, err := o.clientConfig(a.hosts)
	if err != nil {
		return err
	}
	if err = useRunning(ctx, cfg, a.prefix, use); errors.Is(err, errNoAnswer) {
		return fmt.Errorf("%w; check the addresses, and that more than half of its members run", err)
	}
	return err
}

func useRunning(ctx context.Context, cfg clientv3.Config, prefix string, use storeUser) error {
	connecting, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	s, err := etcdstore.Open(connecting, cfg, prefix)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w (%v)", errNoAnswer, err)
	} else if err != nil {
		return err
	}
	defer s.Close()
	ctx, cancel = context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	return use(ctx, s)
}

// useMember reads through the socket of a member that runs. Of a stopped member it starts a copy, which cannot reach the others. If
// these may have newer data, it sets asOf to the time of this member's data.
func useMember(ctx context.Context, dir string, asOf *time.Time, read storeUser) (err error) {
	if dir, err = memberDir(dir); err != nil {
		return err
	}
	switch _, err := os.Stat(datadir.ToBackendFileName(dir)); {
	case err == nil:
	case backup.IsMasterDir(dir):
		return fmt.Errorf("it has the registry of a single master; write --registry %s", dir)
	case backup.IsMemberDir(dir) && !wal.Exist(datadir.ToWALDir(dir)):
		return backup.ErrUnfinished
	default:
		return fmt.Errorf("found no member of etcd: %w", err)
	}
	defer reportPanic(&err, damagedMember)()
	db, file, err := openDatabase(dir)
	if errors.Is(err, bolterrors.ErrTimeout) { // its master has locked it
		socket := socketOf(dir)
		if err = useRunning(ctx, clientv3.Config{Endpoints: []string{socket.String()}}, defaultPrefix, read); errors.Is(err, errNoAnswer) {
			return fmt.Errorf("%w; if this master has lost the others, stop it and try again", err)
		}
		return err
	} else if err != nil {
		return fmt.Errorf("cannot open its database: %w", err)
	}
	defer db.Close()
	defer unlock(file) // bbolt unlocks only a writable database

	scratch, err := os.MkdirTemp("", "proffer-backup-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	if err := copyMember(db, dir, scratch); err != nil {
		return err
	}
	if *asOf, err = lastRun(db, dir); err != nil {
		return err
	}
	return runAlone(ctx, scratch, func(s *etcdstore.Store) error { return read(ctx, s) })
}

// openDatabase opens the database of a stopped member for reading. It also returns the file that holds its lock.
func openDatabase(dir string) (*bbolt.DB, *os.File, error) {
	name := datadir.ToBackendFileName(dir)
	var locked *os.File
	openFile := func(path string, flag int, mode os.FileMode) (*os.File, error) {
		file, err := os.OpenFile(path, flag, mode)
		locked = cmp.Or(locked, file) // bbolt opens other files later, for a copy
		return file, err
	}

	db, err := bbolt.Open(name, 0, &bbolt.Options{ReadOnly: true, Timeout: time.Millisecond, OpenFile: openFile})
	return db, locked, err
}

const damagedMember = "its data is damaged; use the directory of another master"

// checkDatabase reads every page. etcd would meet a damaged one in a goroutine of its own, where the panic cannot be caught.
func checkDatabase(tx *bbolt.Tx) error {
	if info, err := os.Stat(tx.DB().Path()); err != nil || info.Size() < tx.Size() {
		return cmp.Or(err, errors.New("the database is cut short"))
	}
	return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
		var last []byte
		return bucket.ForEach(func(key, _ []byte) error {
			if bytes.Compare(last, key) >= 0 {
				return fmt.Errorf("the keys of %q are out of order", name)
			}
			last = key
			return nil
		})
	})
}

// copyMember makes a cluster of one member in the directory to. The open db keeps the member in from from starting meanwhile.
func copyMember(db *bbolt.DB, from, to string) error {
	if err := db.View(checkDatabase); err != nil {
		return fmt.Errorf("%s: %w", damagedMember, err)
	}
	log, err := readLog(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(datadir.ToSnapDir(to), 0o700); err != nil {
		return err
	}
	if err := db.View(func(tx *bbolt.Tx) error { return tx.CopyFile(datadir.ToBackendFileName(to), 0o600) }); err != nil {
		return fmt.Errorf("copy its database: %w; TMPDIR can name a directory with more room", err)
	}
	return regroup(to, 1, []*membership.Member{{ID: 1}}, log)
}

// createMember makes the directory of the first member of a new cluster, and lets fill write its data. The others are members that have
// been added, but never ran. The directory gets its data in one step at the end.
func createMember(ctx context.Context, dir, name string, all types.URLsMap, fill storeUser) (err error) {
	if dir, err = memberDir(dir); err != nil {
		return err
	}
	hasData := func() bool { return wal.Exist(datadir.ToWALDir(dir)) || backup.IsMasterDir(dir) }
	if hasData() {
		return backup.ErrHasData
	}
	work := filepath.Join(dir, backup.MemberRestoreDir)
	if err := errors.Join(sandbox.MakePrivate(dir), sandbox.MakePrivate(work)); err != nil {
		return err
	}
	if err := dirs.SyncIfAllowed(dir); err != nil {
		return err
	}

	lock, err := fileutil.TryLockFile(filepath.Join(work, "lock"), os.O_WRONLY|os.O_CREATE, 0o600)
	if errors.Is(err, fileutil.ErrLocked) {
		return errors.New("another restore is writing it")
	} else if err != nil {
		return err
	}
	err = buildMember(ctx, work, newMembers(name, all), fill)
	if err == nil && hasData() {
		err = backup.ErrHasData
	}
	if err == nil {
		err = os.RemoveAll(datadir.ToMemberDir(dir)) // a master that could not start may have left it
	}
	if err == nil {
		err = os.Rename(datadir.ToMemberDir(work), datadir.ToMemberDir(dir))
	}

	unlock(lock.File)
	if err = errors.Join(err, lock.Close()); err != nil {
		return err
	}

	if err := errors.Join(dirs.SyncIfAllowed(dir), dirs.SyncIfAllowed(filepath.Dir(dir))); err != nil {
		return err
	}
	return os.RemoveAll(work)
}

func buildMember(ctx context.Context, dir string, members []*membership.Member, fill storeUser) (err error) {
	defer reportPanic(&err, "etcd has failed; is the disk full?")()
	if err := os.RemoveAll(datadir.ToMemberDir(dir)); err != nil { // of an interrupted restore
		return err
	}
	if err := runAlone(ctx, dir, func(s *etcdstore.Store) error { return fill(ctx, s) }); err != nil {
		return err
	}
	return regroup(dir, members[0].ID, members, nil)
}

// newMembers returns members with random ids, so that no member of an earlier cluster can join them. The one with this name is first.
func newMembers(name string, all types.URLsMap) []*membership.Member {
	token := rand.Text()
	members := []*membership.Member{membership.NewMember(name, all[name], token, nil)}
	for _, other := range slices.Sorted(maps.Keys(all)) {
		if other != name {
			members = append(members, membership.NewMember("", all[other], token, nil))
		}
	}
	return members
}

// reportPanic returns a function to defer, which turns a panic into an error. The storage of etcd has no other way to report most faults.
func reportPanic(err *error, meaning string) func() {
	before := debug.SetPanicOnFault(true) // the database is mapped into memory
	return func() {
		debug.SetPanicOnFault(before)
		if cause := recover(); cause != nil {
			*err = fmt.Errorf("%s (%v)", meaning, cause)
		}
	}
}
