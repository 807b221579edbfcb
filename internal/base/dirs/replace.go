package dirs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Durability says what a [Replacement] syncs.
type Durability int

const (
	// Durable syncs the file and its directory, so the new contents survive a power failure.
	Durable Durability = iota
	// FileOnly leaves the directory to the caller, who syncs it once for many files.
	FileOnly
	// Volatile syncs nothing. A power failure may leave the file empty, or full of zeros.
	Volatile
)

// A Replacement creates or replaces a file atomically: it writes a temporary file beside it, and renames that.
type Replacement struct {
	Path       string
	Durability Durability

	// Temporary is the name of the temporary file in the directory of Path. The default is the file's own name with ".new", so that
	// crashes leave at most one behind. Concurrent writers need names of their own.
	Temporary string

	// Mode is the mode of the new file, before the umask. The default is 0600.
	Mode fs.FileMode
}

// Write gives the file these contents.
func (r Replacement) Write(data []byte) error {
	return r.Fill(func(file *os.File) error {
		_, err := file.Write(data)
		return err
	})
}

// Fill lets write make the new file. After an error the old one is unchanged, unless only the sync of the directory has failed.
func (r Replacement) Fill(write func(*os.File) error) error {
	dir, name := filepath.Split(r.Path)
	temporary := dir + cmp.Or(r.Temporary, name+".new")
	dir = cmp.Or(dir, ".")

	file, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, cmp.Or(r.Mode, 0o600))
	if err != nil {
		if _, missing := os.Lstat(temporary); missing != nil { // otherwise a leftover is in the way, and the user needs its name
			err = withoutName(temporary, err)
		}
		return fmt.Errorf("cannot create a file in %s: %w", filepath.Clean(dir), err)
	}

	err = r.complete(file, write)
	if err == nil {
		err = Rename(temporary, r.Path)
	}
	if err != nil {
		_ = os.Remove(temporary) // the first error has the cause
		return fmt.Errorf("%s was not written: %w", r.Path, withoutName(temporary, err))
	}

	if r.Durability != Durable {
		return nil
	}
	if err := SyncIfAllowed(dir); err != nil {
		return fmt.Errorf("%s may not survive a power failure: %w", r.Path, err)
	}
	return nil
}

// complete writes, syncs and closes the temporary file.
func (r Replacement) complete(file *os.File, write func(*os.File) error) error {
	err := write(file)
	if err == nil && r.Durability != Volatile {
		err = Fsync(file)
	}
	return errors.Join(err, file.Close())
}

// withoutName returns only the cause of an error that names the temporary file, because the user would not find that file.
func withoutName(temporary string, err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok && failed.Path == temporary {
		return failed.Err
	}
	if failed, ok := errors.AsType[*os.LinkError](err); ok && failed.Old == temporary {
		return failed.Err
	}
	return err
}

// IsUnwritten reports whether data is what a power failure leaves of a file that was not synced: nothing, or only zeros.
func IsUnwritten(data []byte) bool {
	for _, b := range data {
		if b != 0 {
			return false
		}
	}
	return true
}
