package backup

import (
	"bufio"
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

// ReadFile reads a backup, which may be gzipped. It refuses a file that is cut short or damaged.
func ReadFile(name string) (Backup, error) {
	f, err := os.Open(name)
	if err != nil {
		return Backup{}, err
	}
	defer f.Close()
	b, err := unzipAndDecode(bufio.NewReader(f))
	if err != nil {
		return Backup{}, fmt.Errorf("%s: %w", name, err)
	}
	return b, nil
}

func unzipAndDecode(r *bufio.Reader) (b Backup, err error) {
	if magic, _ := r.Peek(2); string(magic) != "\x1f\x8b" {
		return decode(r)
	}
	unzipped, err := gzip.NewReader(r)
	if err == nil {
		b, err = decode(unzipped)
	}
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return b, errShort
	case errors.Is(err, gzip.ErrChecksum), errors.Is(err, gzip.ErrHeader), errors.As(err, new(flate.CorruptInputError)):
		return b, errDamaged
	}
	return b, err
}

// WriteFile creates or replaces a file that only its owner can read. The file appears whole or not at all, also after a crash.
func (b Backup) WriteFile(name string) error {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	if err := checkReplaceable(name); err != nil {
		return err
	}
	dir := filepath.Dir(name)
	f, err := os.CreateTemp(dir, ".proffer-backup-*.part") // with mode 0600
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("cannot create a file in %s: %w", dir, e.Err)
	} else if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	if err = b.encode(w); err == nil {
		err = w.Flush()
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), name)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("%s was not written: %w", name, err), os.Remove(f.Name()))
	}
	SyncDir(dir)
	return nil
}

// SyncDir makes the names in a directory durable, where the system can do that.
func SyncDir(dir string) { _ = dirs.Sync(dir) }

// checkReplaceable keeps a mistyped name from destroying a device or a store.
func checkReplaceable(name string) error {
	info, err := os.Lstat(name)
	if err != nil {
		return nil // it is new, or the write reports the error
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file; name a file for the backup", name)
	}
	if isStoreFile(name) {
		return fmt.Errorf("%s belongs to a master or an agent; name another file for the backup", name)
	}
	return nil
}

// storeFile matches the beginning of the files of package filestore.
var storeFile = regexp.MustCompile(`^proffer [^\n]+ (log|snap) \d+\n`)

func isStoreFile(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	start, _ := io.ReadAll(io.LimitReader(f, 64))
	return storeFile.Match(start)
}
