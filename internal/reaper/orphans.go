package reaper

import (
	"os"
	"path/filepath"
	"strings"
)

// OrphansDir is a directory in Command.StateDir. Each entry is a symbolic link, because that is written in one step. Its target is a
// result of Survivors.
const OrphansDir = "orphans"

// Orphans returns the ids of the processes that have survived SIGKILL after the end of the program that started them; "": none. dir is
// their Command.StateDir. It removes the notes of processes that are gone.
func Orphans(dir string) string {
	var ids []string
	entries, _ := os.ReadDir(filepath.Join(dir, OrphansDir)) // an error: there has never been one
	for _, e := range entries {
		note := filepath.Join(dir, OrphansDir, e.Name())
		processes, _ := os.Readlink(note)
		if !Survive(processes) {
			_ = os.Remove(note) // an error: the next call tries again
			continue
		}
		shown, _, _ := strings.Cut(processes, ";")
		ids = append(ids, shown)
	}
	return strings.Join(ids, ",")
}
