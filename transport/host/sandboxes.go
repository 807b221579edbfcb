package host

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

const (
	sandboxAge    = 7 * 24 * time.Hour // the default (docs/design.md §4)
	firstSweep    = time.Minute        // after the node's start: by then it knows which executors it took over
	sweepInterval = time.Hour
)

// sandboxes removes the directories of executors' runs that ended long ago. It works for live nodes, on another goroutine. The node
// knows which runs are alive. For the others, the modification time of the directory says when they ended, because each sweep
// renews it for live runs. So this works across restarts without any record.
type sandboxes struct {
	n    *AgentNode
	root string // the agent's WorkDir
	age  time.Duration
}

// sweepSandboxes starts the sweeps, unless the caller manages the agent's files.
func (n *AgentNode) sweepSandboxes() {
	age := cmp.Or(n.opts.sandboxAge, sandboxAge)
	if _, ours := n.volumes.(Directories); ours && n.workDir != "" && age > 0 {
		n.inBackground((&sandboxes{n, n.workDir, age}).watch)
	}
}

// watch sweeps regularly until the node has ended. The end of a run is known only to within one interval, so the interval is a small
// part of the age.
func (s *sandboxes) watch() {
	for wait := firstSweep; ; wait = max(firstSweep, min(sweepInterval, s.age/10)) {
		select {
		case <-s.n.gone:
			return
		case <-time.After(wait):
		}
		live := make(chan map[msg.ContainerID]bool, 1)
		if s.n.do(context.Background(), func() { live <- s.n.exits.live() }) != nil {
			return
		}
		empty := s.sweep(<-live, time.Now())
		_ = s.n.do(context.Background(), func() { removeEmpty(empty) }) // on the node's goroutine, so that no sandbox is being made at the same time
	}
}

// sweep renews the modification time of directories of live runs, and removes directories that are too old. It returns their parent
// directories, which may be empty now, inner ones first. Directories that cannot be read or removed are skipped until the next
// sweep.
func (s *sandboxes) sweep(live map[msg.ContainerID]bool, now time.Time) (around []string) {
	runs, _ := fs.Glob(os.DirFS(s.root), "frameworks/*/executors/*/runs/*")
	for _, run := range runs {
		dir := filepath.Join(s.root, filepath.FromSlash(run))
		info, err := os.Lstat(dir)
		switch {
		case s.n.isEnded():
			return nil
		case err != nil || !info.IsDir():
		case live[msg.ContainerID(path.Base(run))]:
			_ = os.Chtimes(dir, now, now)
		case now.Sub(info.ModTime()) >= s.age && removeAll(dir) == nil:
			for at := path.Dir(run); at != "frameworks"; at = path.Dir(at) {
				around = append(around, filepath.Join(s.root, filepath.FromSlash(at)))
			}
		}
	}
	return around
}

// removeAll is like os.RemoveAll, but also removes contents that their owner made read-only. A remaining process may replace
// directories by links at the same time: removeAll follows no link out of dir.
func removeAll(dir string) error {
	err := os.RemoveAll(dir)
	if err == nil {
		return nil
	}
	_ = os.Chmod(dir, 0o700)
	box, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	_ = filepath.WalkDir(dir, func(at string, d fs.DirEntry, err error) error {
		if name, e := filepath.Rel(dir, at); err == nil && e == nil && d.IsDir() {
			_ = box.Chmod(name, 0o700)
		}
		return nil
	})
	box.Close()
	return os.RemoveAll(dir)
}

// removeEmpty removes the directories that are empty.
func removeEmpty(dirs []string) {
	for _, dir := range dirs {
		_ = os.Remove(dir) // it fails if the directory is not empty
	}
}
