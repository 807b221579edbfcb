//go:build unix

package reaper

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A command of Start gets SIGKILL when this program crashes, but its processes may end much later. So its parent process keeps a note
// for the next run.

// note is the path of a file that exists while a command may have processes; "": it has none. The file's name is Command.Note, a space,
// and the parent process. It lists the command's first process, and later its survivors.
//
// It is not synced, because no process survives the machine. After an error the command runs without a note.
type note string

func newNote(path string) note {
	if path == "" || boot() == "" {
		return ""
	}
	n := note(path + " " + identify([]relative{{pid: os.Getpid()}}))
	n.add("")
	return n
}

func (n note) add(processes string) {
	if f, err := os.OpenFile(string(n), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600); err == nil {
		_, _ = f.WriteString(processes + " ")
		f.Close()
	}
}

// update is called before the parent sends a report.
func (n note) update(r report) {
	switch {
	case n == "":
	case r.PID > 0:
		n.add(identify([]relative{{pid: r.PID}}))
	case r.Survivors != "":
		n.add(r.Survivors)
	default:
		_ = os.Remove(string(n))
	}
}

// Orphans names the processes that commands of earlier runs still have, as Process.Survivors does. The keys are the names of their
// Command.Note in dir. It removes the notes of commands that are gone. Only Linux finds such processes.
func Orphans(dir string) map[string]string {
	found := map[string][]relative{}
	entries, _ := os.ReadDir(dir) // an error: there are no notes
	for _, e := range entries {
		at := strings.LastIndexByte(e.Name(), ' ')
		name, parents, path := e.Name()[:max(at, 0)], stillRunning(e.Name()[at+1:]), filepath.Join(dir, e.Name())
		var left []relative
		for _, p := range parents {
			left = descendantsOf(p.pid)
		}
		listed, _ := os.ReadFile(path) // only now, because the parent may have given up and ended meanwhile
		if left = append(left, stillRunning(string(listed))...); len(left) > 0 {
			found[name] = append(found[name], left...)
		} else if len(parents) == 0 {
			_ = os.Remove(path) // an error: the next call tries again
		}
	}
	orphans := map[string]string{}
	for name, left := range found { // any order: it fills a map
		slices.SortFunc(left, func(a, b relative) int { return cmp.Compare(a.pid, b.pid) })
		orphans[name] = identify(slices.CompactFunc(left, func(a, b relative) bool { return a.pid == b.pid }))
	}
	return orphans
}
