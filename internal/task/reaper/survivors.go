//go:build unix

package reaper

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// maxSurvivors limits the processes that one command's survivors name.
const maxSurvivors = 50

// identify names processes, as "ID,ID;BOOT;START,START". The start times tell them from later processes with the same ids. It returns ""
// for an empty list.
func identify(processes []relative) string {
	var ids, starts []string
	for _, p := range processes[:min(len(processes), maxSurvivors)] {
		ids, starts = append(ids, strconv.Itoa(p.pid)), append(starts, beganAt(p.pid))
	}
	if len(ids) == 0 {
		return ""
	}
	return strings.Join(ids, ",") + ";" + boot() + ";" + strings.Join(starts, ",")
}

// killGroup kills the process group of a command that has lost its parent process. It waits for their end, and names the survivors.
func killGroup(group int) string {
	if syscall.Kill(-group, syscall.SIGKILL) == syscall.ESRCH {
		return ""
	}
	for start, wait := time.Now(), time.Millisecond; ; wait = min(2*wait, 200*time.Millisecond) {
		left := slices.DeleteFunc(descendantsOf(0), func(p relative) bool { return p.group != group })
		if len(left) == 0 || time.Since(start) >= unkillable {
			return identify(left)
		}
		time.Sleep(wait)
	}
}

// Survivors names the processes of the command that were still there some seconds after SIGKILL; "": none. Only Linux finds them. Call it
// after Wait.
func (p *Process) Survivors() string { return p.survivors }

// Survivors is like Process.Survivors.
func (p *LastingProcess) Survivors() string { return p.survivors }

// Survive reports whether one of the processes in a result of Survivors still runs. Spaces may separate several results.
func Survive(results string) bool { return len(stillRunning(results)) > 0 }

// stillRunning returns the processes in results of identify that still run.
func stillRunning(results string) (found []relative) {
	for result := range strings.FieldsSeq(results) {
		parts := strings.Split(result, ";")
		if len(parts) != 3 || parts[1] != boot() {
			continue
		}
		ids, starts := strings.Split(parts[0], ","), strings.Split(parts[2], ",")
		for i := range min(len(ids), len(starts)) {
			if pid, err := strconv.Atoi(ids[i]); err == nil && runs(ids[i], starts[i]) {
				found = append(found, relative{pid: pid})
			}
		}
	}
	return found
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
