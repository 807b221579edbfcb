package cgroup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/proffer-go/proffer/resource"
)

// Excess says which limits a container has hit. The zero value means none. It is stored.
type Excess struct {
	OutOfMemory bool            `json:",omitempty"` // the kernel has killed it for lack of memory
	Mem         resource.Scalar `json:",omitempty"` // MiB: its own limit, if that was the cause
	SharedMem   resource.Scalar `json:",omitempty"` // MiB: the limit of a group above it, if that was the cause. Without both it was the machine
	Processes   int64           `json:",omitempty"` // its limit, if it could not start a process or thread
}

// ExcessOf returns the limits that the container of a group has hit. dir may be "".
func ExcessOf(dir string) (e Excess) {
	if dir == "" {
		return e
	}
	if count(dir, "pids.events", "max") > 0 {
		e.Processes, _ = number(dir, "pids.max") // an error: it has none, so a group above it has refused
	}
	if e.OutOfMemory = count(dir, "memory.events", "oom_kill") > 0; !e.OutOfMemory {
		return e
	}
	if count(dir, "memory.events", "oom") > 0 {
		e.Mem = memLimit(dir)
	}
	for above := filepath.Dir(dir); e.Mem+e.SharedMem == 0 && above != dir; dir, above = above, filepath.Dir(above) {
		if count(above, "memory.events.local", "oom") > 0 {
			e.SharedMem = memLimit(above)
		}
	}
	return e
}

// count returns how often an event has happened in a group.
func count(dir, file, event string) (n int64) {
	events, _ := os.ReadFile(filepath.Join(dir, file))
	for line := range strings.Lines(string(events)) {
		if rest, ok := strings.CutPrefix(line, event+" "); ok {
			fmt.Sscan(rest, &n)
		}
	}
	return n
}

// memLimit returns the limit of a group in MiB, or 0 if it has none.
func memLimit(dir string) resource.Scalar {
	limit, _ := number(dir, "memory.max")
	return resource.Scalar(limit/mib*1000 + limit%mib*1000/mib)
}
