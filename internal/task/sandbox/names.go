package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
)

// IsAlias reports whether an existing path is spelled differently from the entries of its directories. On a disk that ignores case,
// "Data" is an alias of "data". name has slashes.
func IsAlias(box fs.FS, name string) bool {
	for ; name != path.Dir(name); name = path.Dir(name) {
		isExact := func(e fs.DirEntry) bool { return e.Name() == path.Base(name) }

		entries, err := fs.ReadDir(box, path.Dir(name))
		if err == nil && !slices.ContainsFunc(entries, isExact) {
			return true
		}
	}
	return false
}

// MakeForTask makes the sandbox of a task in a group, and returns its name in the executor's sandbox. It keeps the directory of an
// earlier task with the same id, but refuses that of another id.
func MakeForTask(executor *os.Root, id string) (string, error) {
	if err := executor.MkdirAll(Tasks, Private); err != nil {
		return "", err
	}

	name := filepath.Join(Tasks, id)
	if err := executor.Mkdir(name, Private); !errors.Is(err, fs.ErrExist) {
		return name, err
	}

	if IsAlias(executor.FS(), filepath.ToSlash(name)) {
		return "", fmt.Errorf("this disk does not tell %q from the id of another task of its executor; choose another id", id)
	}
	return name, nil
}
