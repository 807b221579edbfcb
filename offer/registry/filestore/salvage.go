package filestore

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"

	"github.com/proffer-go/proffer/offer/registry"
)

// Salvage copies all undamaged data from dir to the new directory to. It does not change dir. It only loses damaged
// keys and commits, and lost names them with file and byte. If a commit is lost, its keys keep their earlier values.
// Use the same Kind as for Open, then open the new directory instead of the old one.
func Salvage(dir, to string, opts ...Option) (lost []string, err error) {
	from := closed(dir, opts)
	if err := from.exists(); err != nil {
		return nil, err
	}
	lock, err := lockFile(from.path(lockName))
	if err == nil {
		defer func() { err = errors.Join(err, lock.Close()) }()
	} else if !isReadOnly(err) { // on a read-only file system there are no writers
		return nil, explain(dir, err)
	}
	w := wreck{Store: from}
	if err := w.read(); err != nil {
		return nil, err
	}

	out, err := Open(to, opts...)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	if out.at != 0 {
		return nil, fmt.Errorf("filestore: %s is not empty: use a new directory", to)
	}
	out.at, out.data = w.at, w.data
	return w.lost, out.compact(out.replace)
}

// exists returns an error if the directory has neither a log nor a snapshot, because it is probably the wrong
// directory.
func (s *Store) exists() error {
	if _, err := os.Stat(s.dir); err != nil {
		return fmt.Errorf("filestore: %w", err)
	}
	_, err := os.Stat(s.path(logName))
	if errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(s.path(snapshotName))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("filestore: %s holds no %s: it has neither %s nor %s: %w", s.dir, s.kind, logName, snapshotName, fs.ErrNotExist)
	}
	if err != nil {
		return fmt.Errorf("filestore: %w", err)
	}
	return nil
}

// wreck reads the undamaged parts of the files in a directory.
type wreck struct {
	*Store
	lost []string
}

func (w *wreck) read() error {
	entries, commits := map[string][]byte{}, []commit(nil)
	keys, known := uint64(0), false
	snapshot, err := w.frames(snapshotName, snapshotMagic(w.kind), func(body []byte) bool {
		r := reader{b: body}
		if !known && len(entries) == 0 { // the first frame has the number of keys
			keys = r.number()
			if !r.bad && len(r.b) == 0 {
				known = true
				return true
			}
			r = reader{b: body}
		}
		o := r.op()
		if r.bad || len(r.b) > 0 || o.Delete {
			return false
		}
		entries[o.Key] = o.Value
		return true
	})
	if err != nil {
		return err
	}
	base, err := w.frames(logName, logMagic(w.kind), func(body []byte) bool {
		c, err := readCommit(body)
		if err == nil {
			commits = append(commits, c)
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	if !known && len(entries) == 0 && base > snapshot {
		w.lose(snapshotName, "everything before commit %d is lost", base+1)
	}
	if n := uint64(len(entries)); known && n < keys {
		w.lose(snapshotName, "%d of %d keys are lost", keys-n, keys)
	}

	w.data, w.at = map[string][]byte{}, max(base, snapshot)
	if !known || uint64(len(entries)) < keys {
		for _, c := range commits { // an old log may have keys that are damaged in the snapshot
			if c.to <= snapshot {
				registry.Apply(w.data, c.ops)
			}
		}
	}
	maps.Copy(w.data, entries)
	for _, c := range commits {
		if c.to <= w.at {
			continue // the snapshot has this commit, or the log has it twice
		}
		if c.to > w.at+1 {
			if lost := c.to - w.at - 1; lost == 1 {
				w.lose(logName, "commit %d is lost", w.at+1)
			} else {
				w.lose(logName, "the %d commits from %d on are lost", lost, w.at+1)
			}
		}
		registry.Apply(w.data, c.ops)
		w.at = c.to
	}
	return nil
}

func (w *wreck) lose(name, format string, args ...any) {
	w.lost = append(w.lost, w.path(name)+": "+fmt.Sprintf(format, args...))
}

// frames calls take for the body of every undamaged frame of a file. It returns the number in the file's head, or 0 if
// the head is damaged.
func (w *wreck) frames(name, magic string, take func(body []byte) bool) (registry.Revision, error) {
	b, err := os.ReadFile(w.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		if name == logName {
			w.lose(name, "the file is missing")
		}
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("filestore: %w", err)
	}
	number, off, err := readHead(b, magic)
	if other := (*otherFile)(nil); errors.As(err, &other) {
		return 0, w.corrupt(name, err)
	}
	if err != nil {
		w.lose(name, "%v", err)
	}
	for end := w.unpadded(b); off < end; {
		body, next, err := readFrame(b, off)
		if err == nil && take(body) {
			off = next
			continue
		}
		from := off
		for off++; off < len(b) && !wholeFrame(b, off); {
			off++
		}
		if from > 0 { // otherwise it is the head, which was already reported
			w.lose(name, "bytes %d to %d cannot be read", from, off-1)
		}
	}
	return number, nil
}

func wholeFrame(b []byte, off int) bool {
	if _, ok := frameLength(b[off:]); !ok {
		return false
	}
	_, _, err := readFrame(b, off)
	return err == nil
}
