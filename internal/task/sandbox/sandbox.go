// Package sandbox knows the files in an agent's work directory: the paths and modes of sandboxes, and the notes about them.
//
//	frameworks/F/executors/E/runs/C          the sandbox of an executor's run
//	frameworks/F/executors/E/runs/C/tasks/T  the sandbox of a task in a group
//	frameworks/F/executors/E/C.KIND          a note about a sandbox, where its task cannot change it
package sandbox

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// The modes of directories.
const (
	// Private is for sandboxes and volumes. They belong to the user of their task.
	Private fs.FileMode = 0o700
	// Passage is for the directories above them: other users can pass through, but cannot list them.
	Passage fs.FileMode = 0o711
)

// Tasks is the directory in an executor's sandbox that has the sandboxes of the tasks in groups.
const Tasks = "tasks"

// WorkDir returns the work directory that has the sandbox of a run. It returns false if dir is not such a sandbox.
func WorkDir(dir string) (string, bool) {
	for _, name := range []string{"runs", "executors", "frameworks"} {
		if dir = filepath.Dir(dir); filepath.Base(dir) != name {
			return "", false
		}
		dir = filepath.Dir(dir)
	}
	return dir, true
}

// MakePath makes the missing directories of a path, with the mode Passage. It ignores the umask.
func MakePath(dir string) error { return makeDir(dir, Passage) }

// MakePrivate is like MakePath, but the last directory is Private. If it exists, it is closed to other users.
func MakePrivate(dir string) error {
	if err := makeDir(dir, Private); err != nil {
		return err
	}
	closeDir(dir)
	return nil
}

func closeDir(dir string) {
	if info, err := os.Stat(dir); err == nil && info.Mode()&0o077 != 0 {
		_ = os.Chmod(dir, info.Mode()&^0o077) // an error: it is not ours, such as a mounted disk
	}
}

func makeDir(dir string, mode fs.FileMode) error {
	err := os.Mkdir(dir, mode)
	if parent := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && parent != dir {
		if err = MakePath(parent); err == nil {
			err = os.Mkdir(dir, mode)
		}
	}
	if err != nil {
		return os.MkdirAll(dir, mode) // accepts an existing directory, and explains other errors
	}
	_ = os.Chmod(dir, mode) // an error: the file system has no modes
	return nil
}

// OpenPath lets other users pass from top down to the parent of dir. A strict umask of an earlier run may have closed these directories.
func OpenPath(top, dir string) {
	for dir != top && strings.HasPrefix(dir, top) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		if info, err := os.Stat(dir); err == nil && info.Mode()&0o011 != 0o011 {
			_ = os.Chmod(dir, info.Mode()|0o011) // an error shows when the task uses the path
		}
	}
}

// Close closes the sandbox of a run to other users, if an older release left it open.
func Close(dir string, info fs.FileInfo) {
	if info.Mode()&0o066 == 0 {
		return
	}
	box, err := os.OpenRoot(dir)
	if err != nil {
		return
	}
	defer box.Close()
	mode := Private
	if ofGroups(box, info) {
		mode = Passage
		tasks, _ := fs.ReadDir(box.FS(), Tasks)
		for _, t := range tasks {
			_ = box.Chmod(filepath.Join(Tasks, t.Name()), Private)
		}
		_ = box.Chmod(Tasks, Passage)
	}
	_ = box.Chmod(".", mode) // an error: the next sweep tries again
}

// CloseRest closes what else an older release left open in a work directory: its volumes, and the lists of frameworks, tasks and roles.
func CloseRest(work string) {
	each := func(pattern string, do func(dir string, info fs.FileInfo)) {
		names, _ := fs.Glob(os.DirFS(work), pattern)
		for _, name := range names {
			dir := filepath.Join(work, filepath.FromSlash(name))
			if info, err := os.Lstat(dir); err == nil && info.IsDir() && info.Mode()&0o066 != 0 {
				do(dir, info)
			}
		}
	}
	each("volumes/roles/*/*", func(dir string, _ fs.FileInfo) { CloseVolume(dir) })
	for _, pattern := range []string{"frameworks/*/executors/*/runs", "volumes/roles/*"} {
		for ; pattern != "."; pattern = path.Dir(pattern) {
			each(pattern, func(dir string, info fs.FileInfo) { _ = os.Chmod(dir, info.Mode()&^0o066) })
		}
	}
}

// ofGroups reports whether a sandbox belongs to the executor of task groups. That one runs no command, so it has no output.
func ofGroups(box *os.Root, info fs.FileInfo) bool {
	tasks, err := box.Lstat(Tasks)
	_, output := box.Lstat("stdout")
	return err == nil && tasks.IsDir() && errors.Is(output, fs.ErrNotExist) && Owner(info) == os.Geteuid()
}

// The kinds of notes.
const (
	// UserNote has the name of the user by which access lists judge a sandbox.
	UserNote = "user"
	// OwnerNote has "UID GID" of an executor that is a program and runs as another user. It gets the volumes of later tasks.
	OwnerNote = "owner"
)

// User returns the user by which access lists judge the sandbox of a command. c may be nil.
func User(f msg.FrameworkInfo, c *msg.CommandInfo) string {
	if c != nil && c.User != "" {
		return c.User
	}
	return f.User
}

// Note returns the file of a note about the sandbox of a run, or about that of a task in it. It returns "" if dir is not in a work
// directory.
func Note(dir, task, kind string) string {
	if _, ok := WorkDir(dir); !ok {
		return ""
	}
	name := filepath.Base(dir)
	if task != "" { // an id may be too long for a part of a file name
		sum := sha256.Sum256([]byte(task))
		name = fmt.Sprintf("%s.%x", name, sum[:16])
	}
	return filepath.Join(filepath.Dir(filepath.Dir(dir)), name+"."+kind)
}

// WriteNote writes a line to a file that Note has named. It is not synced: after a power cut the note may be missing.
func WriteNote(file, line string) error {
	if file == "" {
		return nil
	}
	return os.WriteFile(file, []byte(line+"\n"), 0o600)
}

// ReadNote returns the line of WriteNote, and false if it is missing or incomplete.
func ReadNote(file string) (string, bool) {
	text, _ := os.ReadFile(file)
	return strings.CutSuffix(string(text), "\n")
}

// RemoveNotes removes all notes about the sandbox of a run.
func RemoveNotes(dir string) {
	executor := filepath.Dir(filepath.Dir(dir))
	entries, _ := os.ReadDir(executor)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), filepath.Base(dir)+".") {
			_ = os.Remove(filepath.Join(executor, e.Name()))
		}
	}
}
