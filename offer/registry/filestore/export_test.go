package filestore

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"runtime"
)

// These parts are exported for tests.
var (
	ReadLog                = func(b []byte) (good int, err error) { _, _, good, err = readLog(b, registryKind); return good, err }
	ReadSnapshot           = func(b []byte) error { _, _, err := readSnapshot(b, registryKind); return err }
	RewriteLog             = rewriteLog
	RewriteSnap            = rewriteSnap
	LogHead                = len(appendHead(nil, logMagic(registryKind), 0))
	Sector                 = sector
	Explain                = explain
	_            io.Writer = file(nil)
)

// rewriteLog reads a log and writes it again.
func rewriteLog(b []byte) ([]byte, error) {
	base, commits, _, err := readLog(b, registryKind)
	out := appendHead(nil, logMagic(registryKind), base)
	for _, c := range commits {
		out = appendCommit(out, c)
	}
	return out, err
}

// rewriteSnap reads a snapshot and writes it again.
func rewriteSnap(b []byte) ([]byte, error) {
	at, data, err := readSnapshot(b, registryKind)
	var out bytes.Buffer
	err = errors.Join(err, (&Store{kind: registryKind, at: at, data: data}).streamSnapshot(&out))
	return out.Bytes(), err
}

// InMemory returns the size of the values that a store has in memory.
func (s *Store) InMemory() (size int) {
	for _, value := range s.data {
		size += len(value)
	}
	return size
}

// Disk is a file between a store and its log that can fail.
type Disk struct {
	file
	WriteErr, SyncErr error
	Short             int           // number of bytes that a failing Write writes
	Hold              chan struct{} // if set, Sync waits for it
	Syncs             int
}

// Write writes to the log, or fails.
func (d *Disk) Write(b []byte) (int, error) {
	if d.WriteErr != nil {
		n, _ := d.file.Write(b[:min(d.Short, len(b))])
		return n, d.WriteErr
	}
	return d.file.Write(b)
}

// Sync syncs the log, or fails.
func (d *Disk) Sync() error {
	if d.Hold != nil {
		<-d.Hold
	}
	d.Syncs++
	if d.SyncErr != nil {
		return d.SyncErr
	}
	return d.file.Sync()
}

// Intercept puts a Disk between a store and its log.
func (s *Store) Intercept() *Disk {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := &Disk{file: s.log}
	s.log = d
	return d
}

// SyncedDirs records all synced directories until the end of the test. fail can return an error for a sync.
func SyncedDirs(t interface{ Cleanup(func()) }, fail func(dir string) error) *[]string {
	was, dirs := syncDir, []string{}
	t.Cleanup(func() { syncDir = was })
	syncDir = func(dir string) error {
		dirs = append(dirs, dir)
		return errors.Join(fail(dir), was(dir))
	}
	return &dirs
}

// OtherVersion returns a snapshot whose head names a later version of the format.
func OtherVersion(snapshot []byte) []byte {
	number, off, _ := readHead(snapshot, snapshotMagic(registryKind))
	return append(appendHead(nil, "proffer registry snap 2\n", number), snapshot[off:]...)
}

// Guard keeps stores from replacing the file Name.
type Guard struct {
	Name     string
	Refusals int
}

// GuardLikeWindows imitates what Windows does for an open file, until the end of the test. On Windows it only counts.
func GuardLikeWindows(t interface{ Cleanup(func()) }, name string) *Guard {
	realRename, realIsOpen := rename, isOpenElsewhere
	t.Cleanup(func() { rename, isOpenElsewhere = realRename, realIsOpen })

	g := &Guard{Name: name}
	errOpen := errors.New("the file is open")
	isOpenElsewhere = func(err error) bool { return errors.Is(err, errOpen) || realIsOpen(err) }
	rename = func(from, to string) error {
		if filepath.Base(to) == g.Name {
			g.Refusals++
			if runtime.GOOS != "windows" {
				return errOpen
			}
		}
		return realRename(from, to)
	}
	return g
}

// AfterRenamesAndSyncs calls f after each rename, and after each successful sync of a directory, until the end of the test.
func AfterRenamesAndSyncs(t interface{ Cleanup(func()) }, f func()) {
	realRename, realSync := rename, syncDir
	t.Cleanup(func() { rename, syncDir = realRename, realSync })

	after := func(err error) error {
		if err == nil {
			f()
		}
		return err
	}
	rename = func(from, to string) error { return after(realRename(from, to)) }
	syncDir = func(dir string) error { return after(realSync(dir)) }
}

// IsIdle reports whether Close would not have to wait for a commit.
func (s *Store) IsIdle() bool {
	if !s.mu.TryLock() {
		return false
	}

	s.mu.Unlock()
	return true
}
