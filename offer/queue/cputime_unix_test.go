//go:build unix

package queue_test

import (
	"syscall"
	"time"
)

// cpuTime returns the cpu time of the process. Unlike the time of a clock, it does not grow when the machine is busy.
func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
