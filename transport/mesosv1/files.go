package mesosv1

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/proffer-go/proffer/internal/base/winpath"
	workdir "github.com/proffer-go/proffer/internal/task/sandbox"
)

// Errors of Sandboxes.
var (
	// ErrPath means that a path is invalid, names the wrong kind of file, or leads out of the sandbox.
	ErrPath = errors.New("mesosv1: bad path")
	// ErrNoFile means that the file or directory does not exist.
	ErrNoFile = errors.New("mesosv1: no such file")
)

// Sandboxes reads the files of tasks in an agent's work directory. It uses the paths of Mesos:
//
//	/frameworks/FRAMEWORK/executors/EXECUTOR/runs/latest/stdout
//
// The executor of a command task has the task's id. "latest" is the latest run; a container id in its place names another run. Paths and
// links cannot lead out of a run's sandbox, so volumes that are linked into it cannot be read.
//
// [AgentAPI] also accepts these paths after WORK_DIR, and after WORK_DIR/slaves/AGENT, where Mesos keeps its sandboxes.
type Sandboxes struct{ WorkDir string }

const (
	// MaxRead is the largest number of bytes that one call reads.
	MaxRead = 1 << 20
	// maxList limits the entries of one directory.
	maxList = 10_000
)

// sandboxLayout are the names of the directories above a sandbox; "" is any name.
var sandboxLayout = []string{"frameworks", "", "executors", "", "runs", ""}

// FileInfo is a file or a directory of a sandbox.
type FileInfo struct {
	Path     string // as ReadFile and ListFiles accept it
	Size     int64
	Modified time.Time
	Mode     fs.FileMode
}

// ReadFile reads up to length bytes from offset on, but at most MaxRead. It also returns the size of the file. If offset is after the end,
// it returns no data and no error.
func (s Sandboxes) ReadFile(name string, offset, length int64) (data []byte, size int64, err error) {
	if offset < 0 || length < 0 {
		return nil, 0, fmt.Errorf("%w: offset %d and length %d must not be negative", ErrPath, offset, length)
	}
	f, size, err := s.openFile(name)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	data = make([]byte, max(0, min(length, MaxRead, size-offset)))
	n, err := f.ReadAt(data, offset)
	if err != nil && !errors.Is(err, io.EOF) { // the file may have been truncated
		return nil, 0, fileError(name, err)
	}
	return data[:n], size, nil
}

// openFile opens a regular file, and returns its size.
func (s Sandboxes) openFile(name string) (*os.File, int64, error) {
	root, rest, err := s.open(name)
	if err != nil {
		return nil, 0, err
	}
	defer root.Close()
	if rest == "." {
		return nil, 0, fmt.Errorf("%w: %q: %w", ErrPath, name, errDirectory)
	}
	f, size, err := openRegular(root, rest)
	if err != nil {
		return nil, 0, fileError(name, err)
	}
	return f, size, nil
}

var (
	errDirectory = errors.New("it is a directory; LIST_FILES lists it")
	errSpecial   = errors.New("it is not a regular file")
)

// openRegular opens a regular file. It never opens a device, and it does not block if a pipe replaces the file.
func openRegular(root *os.Root, name string) (*os.File, int64, error) {
	info, err := root.Stat(name)
	if err != nil {
		return nil, 0, err
	}
	if !info.Mode().IsRegular() {
		return nil, 0, special(info)
	}
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0, err
	}
	if info, err = f.Stat(); err == nil && !info.Mode().IsRegular() {
		err = special(info)
	}
	if err != nil {
		f.Close()
		return nil, 0, err
	}
	return f, info.Size(), nil
}

func special(info fs.FileInfo) error {
	if info.IsDir() {
		return errDirectory
	}
	return errSpecial
}

// ListFiles lists a directory by name. Above the sandboxes it lists frameworks, executors and runs.
func (s Sandboxes) ListFiles(name string) ([]FileInfo, error) {
	root, rest, err := s.open(name)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	info, err := root.Stat(rest)
	if err != nil {
		return nil, fileError(name, err)
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("%w: %q is not a directory", ErrPath, name)
	}
	dir, err := root.OpenFile(rest, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, fileError(name, err)
	}
	defer dir.Close()
	entries, err := dir.ReadDir(maxList + 1)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fileError(name, err)
	}
	if len(entries) > maxList {
		return nil, fmt.Errorf("%w: %q holds more than %d files", ErrPath, name, maxList)
	}
	list := make([]FileInfo, 0, len(entries))
	above := len(pathParts(name)) < len(sandboxLayout) // files there are the agent's own notes
	for _, e := range entries {
		if info, err := e.Info(); err == nil && (!above || e.IsDir()) { // an error: it was removed in the meantime
			list = append(list, FileInfo{Path: path.Join("/", name, e.Name()), Size: info.Size(), Modified: info.ModTime(), Mode: info.Mode()})
		}
	}
	slices.SortFunc(list, func(a, b FileInfo) int { return strings.Compare(a.Path, b.Path) })
	return list, nil
}

func pathParts(name string) []string {
	return strings.FieldsFunc(name, func(r rune) bool { return r == '/' })
}

// checkedParts splits a path, which must follow sandboxLayout.
func checkedParts(name string) ([]string, error) {
	parts := pathParts(name)
	other := len(parts) == 0
	for i, part := range parts {
		if part == "." || part == ".." || strings.ContainsRune(part, filepath.Separator) {
			return nil, fmt.Errorf("%w: %q: the path must not have . or .. as a component", ErrPath, name)
		}
		other = other || i < len(sandboxLayout) && sandboxLayout[i] != "" && sandboxLayout[i] != part
	}
	if other {
		return nil, fmt.Errorf("%w: %q: want /frameworks/FRAMEWORK/executors/EXECUTOR/runs/latest/FILE", ErrPath, name)
	}
	return parts, nil
}

// file returns the real path of checked parts.
func (s Sandboxes) file(parts []string) string {
	return filepath.Join(s.WorkDir, filepath.Join(s.onDisk(parts)...))
}

// onDisk replaces the ids in checked parts by the names of their directories. These differ only on Windows.
func (s Sandboxes) onDisk(parts []string) []string {
	if !winpath.IsAbs(s.WorkDir) {
		return parts
	}

	names := slices.Clone(parts)
	for i := range min(len(names), len(sandboxLayout)) {
		names[i] = winpath.Escape(names[i])
	}
	return names
}

// pinRun replaces "latest" in a path by the container id. It returns an error if the run has no sandbox.
func (s Sandboxes) pinRun(parts []string) error {
	run := len(sandboxLayout) - 1
	runs, err := os.OpenRoot(s.file(parts[:run]))
	if err != nil {
		return err
	}
	defer runs.Close()
	if parts[run] == "latest" {
		parts[run], err = latestRun(runs)
	} else {
		_, err = runs.Lstat(parts[run])
	}
	return err
}

// taskUser returns the user of a task in a group, if the path is in the sandbox of such a task.
func (s Sandboxes) taskUser(parts []string) (string, bool) {
	n := len(sandboxLayout)
	if len(parts) < n+2 || parts[n] != workdir.Tasks {
		return "", false
	}
	return workdir.ReadNote(workdir.Note(s.file(parts[:n]), parts[n+1], workdir.UserNote))
}

// open returns the sandbox in a path and the rest of the path. For a path above the sandboxes it returns that directory.
func (s Sandboxes) open(name string) (*os.Root, string, error) {
	parts, err := checkedParts(name)
	if err != nil {
		return nil, "", err
	}
	at, err := os.OpenRoot(s.WorkDir)
	if err != nil {
		return nil, "", fileError(name, err)
	}
	above := min(len(parts), len(sandboxLayout))
	if _, own := s.taskUser(parts); own { // its links must not lead to the other tasks, which may have other users
		above += 2
	}
	for i, part := range s.onDisk(parts[:above]) {
		next, err := descend(at, part, i == len(sandboxLayout)-1)
		at.Close()
		if err != nil {
			return nil, "", fileError(name, err)
		}
		at = next
	}
	return at, path.Join(".", path.Join(parts[above:]...)), nil
}

// descend opens a directory. It refuses links, because a task can replace its sandbox with a link.
func descend(root *os.Root, name string, run bool) (*os.Root, error) {
	if run && name == "latest" {
		var err error
		if name, err = latestRun(root); err != nil {
			return nil, err
		}
	}
	want, err := root.Lstat(name)
	if err != nil {
		return nil, err
	}
	if !want.IsDir() {
		return nil, errSpecial
	}
	next, err := root.OpenRoot(name)
	if err != nil {
		return nil, err
	}
	if got, err := next.Stat("."); err != nil || !os.SameFile(want, got) {
		next.Close()
		return nil, errSpecial
	}
	return next, nil
}

// latestRun returns the run whose directory changed last. An executor has only one run at a time.
func latestRun(root *os.Root) (name string, err error) {
	dir, err := root.Open(".")
	if err != nil {
		return "", err
	}
	defer dir.Close()
	entries, err := dir.ReadDir(-1)
	if err != nil {
		return "", err
	}
	var at time.Time
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && info.IsDir() && (name == "" || info.ModTime().After(at)) {
			name, at = e.Name(), info.ModTime()
		}
	}
	if name == "" {
		return "", fs.ErrNotExist
	}
	return name, nil
}

// fileError returns an error with the requested path, but without the real path on this machine.
func fileError(name string, err error) error {
	var at *fs.PathError
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %q", ErrNoFile, name)
	}
	if errors.As(err, &at) {
		err = at.Err
	}
	return fmt.Errorf("%w: %q: %w", ErrPath, name, err)
}
