//go:build unix

package reaper

import (
	"bytes"
	"crypto/rand"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// maxSurvivors limits the processes that one command's survivors name.
const maxSurvivors = 50

// survivors names the descendants that still run, as "ID,ID;BOOT;START,START". The start times tell them from later processes with the
// same ids. It returns "" if there is none.
func survivors() string {
	var ids, starts []string
	for _, p := range descendants() {
		if len(ids) < maxSurvivors {
			ids, starts = append(ids, strconv.Itoa(p.pid)), append(starts, beganAt(p.pid))
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return strings.Join(ids, ",") + ";" + boot() + ";" + strings.Join(starts, ",")
}

// noteOrphans stores the survivors for Orphans. Nobody is left to hear of an error.
func noteOrphans(stateDir string) {
	time.Sleep(50 * time.Millisecond) // mostly all end meanwhile, and this process with them
	if processes := survivors(); processes != "" {
		dir := filepath.Join(stateDir, OrphansDir)
		_ = os.Mkdir(dir, 0o700)
		_ = os.Symlink(processes, filepath.Join(dir, rand.Text()))
	}
}

// Survivors names the processes of the command that were still there some seconds after SIGKILL; "": none. Only Linux finds them. Call it
// after Wait.
func (p *Process) Survivors() string { return p.survivors }

// Survivors is like Process.Survivors.
func (p *LastingProcess) Survivors() string { return p.survivors }

// Survive reports whether one of the processes in a result of Survivors still runs. Spaces may separate several results.
func Survive(results string) bool {
	for result := range strings.FieldsSeq(results) {
		parts := strings.Split(result, ";")
		if len(parts) != 3 || parts[1] != boot() {
			continue
		}
		ids, starts := strings.Split(parts[0], ","), strings.Split(parts[2], ",")
		for i := range min(len(ids), len(starts)) {
			if runs(ids[i], starts[i]) {
				return true
			}
		}
	}
	return false
}

// runs reports whether a process with this id and start time still has its memory and files.
func runs(id, start string) bool {
	stat, _ := os.ReadFile("/proc/" + id + "/stat")
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 20 || fields[19] != start {
		return false
	}
	state, threads := fields[0], fields[17]
	return state != "Z" && state != "X" || threads != "1" && threads != "0"
}
