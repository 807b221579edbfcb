//go:build unix

package reaper

import (
	"runtime"
	"syscall"
	"time"

	"github.com/proffer-go/proffer/internal/task/cgroup"
)

// add counts a process that has ended, with the children that it has waited for. The system knows only the peak of the largest one.
// This misses the children of a process that ignores SIGCHLD, and outside Linux also children that outlive their parent.
func (u *Used) add(r *syscall.Rusage) {
	u.CPU += time.Duration(r.Utime.Nano() + r.Stime.Nano())
	unit := int64(1 << 10)
	if runtime.GOOS == "darwin" {
		unit = 1
	}
	u.PeakMem = max(u.PeakMem, int64(r.Maxrss)*unit)
}

// finish completes u after the last process. A control group knows the sum of all processes.
func (u *Used) finish(began time.Time, group string) {
	u.Took = time.Since(began)
	peak, cpu := cgroup.Used(group)
	if peak > 0 {
		u.PeakMem, u.FullPeak = peak, true
	}
	u.CPU = max(u.CPU, cpu)
}

// Used returns what the command has used. Call it after Wait.
func (p *Process) Used() Used { return p.used }

// Used is like Process.Used.
func (p *LastingProcess) Used() Used { return p.used }
