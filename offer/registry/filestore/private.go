package filestore

import (
	"os"
	"slices"
	"strings"
)

// makePrivate closes the files of the store to other users, because they may hold secrets and older releases left them open. It closes the
// directory only if it has nothing else: other users may need the rest. Errors are ignored, since only the owner can change modes.
func (s *Store) makePrivate() {
	entries, err := os.ReadDir(s.dir)
	alone := err == nil
	for _, e := range entries {
		switch {
		case slices.Contains([]string{logName, snapshotName, lockName}, strings.TrimSuffix(strings.TrimSuffix(e.Name(), partSuffix), spareSuffix)):
			closeToOthers(s.path(e.Name()))
		case e.Name() != "lost+found":
			alone = false
		}
	}
	if alone {
		closeToOthers(s.dir)
	}
}

func closeToOthers(name string) {
	if info, err := os.Stat(name); err == nil && info.Mode()&0o077 != 0 && info.Mode()&os.ModeSticky == 0 { // sticky: shared, like /tmp
		_ = os.Chmod(name, info.Mode()&^0o077)
	}
}
